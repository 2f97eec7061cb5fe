#include "coordinator/transaction_run.h"

#include <algorithm>
#include <bit>
#include <iterator>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "base/check.h"
#include "base/excused.h"
#include "base/hash.h"
#include "channels/change_feed.h"
#include "channels/channel_directory.h"
#include "channels/writer_tag.h"
#include "command/table.h"
#include "coordinator/keyspace.h"
#include "loop/borrowed_strings.h"
#include "loop/job_ids.h"
#include "loop/waits.h"
#include "request/internal_commands.h"
#include "request/settings.h"
#include "resp/errors.h"
#include "routing/contended_keys.h"
#include "routing/own_copy.h"
#include "routing/router.h"
#include "state/dot_clock.h"
#include "state/event_feed.h"
#include "state/stripes.h"
#include "state/timeout_extension.h"

namespace kindred {

namespace {

// It restarts as long as it has time; this bound is never met in practice.
constexpr uint32_t kRestartsMax = 1000;
constexpr uint32_t kLongRestartsMax = 3;
// After so many conflicts it locks all of its keys. After more restarts it backs off.
constexpr uint32_t kLocksAllAfter = 2;
constexpr uint32_t kBackoffMsMax = 32;
// Numbers of conflicts. After the first, undeclared keys are no longer read from this node's copy.
// After the second, a page that does not match its parent counts as corrupt.
constexpr uint32_t kTrustsOwnCopyUntil = 8;
constexpr uint32_t kWrongPagesMax = 16;
// After its own copy has lacked the version of a long string so often, it fetches the value.
constexpr uint32_t kFailedBorrowingsMax = 4;
// A script that needs more runs to find its keys leaves that to dry runs
// (coordinator/key_discovery.h). One that has begun to write gets more runs: without its locks,
// others would pop the queue element that it has chosen, and it would need other keys.
constexpr uint32_t kDiscoveriesMax = 4;
constexpr uint32_t kDiscoveriesOfWriterMax = 32;
// Locks last for twice the worker's run time, which is capped at this many request timeouts.
constexpr uint64_t kWorkerTimeoutsMax = 5;
// After an attempt that was too slow, the next gets so many times what its last step has taken, up
// to so many request timeouts.
constexpr uint64_t kTimePerLateStep = 3;
constexpr uint64_t kLateTimeoutsMax = 15;
// A run with more keys has this much time from the start, while its node extends timeouts.
constexpr size_t kNarrowKeysMax = 32;
constexpr uint64_t kExtendedTimeouts = 5;
// To look up more keys in this node's copy would hold up the loop.
constexpr size_t kOwnKeysMax = 16'384;
// A batch of small jobs with more keys gets the time of a large one.
constexpr size_t kQuickBatchKeysMax = 1024;
// A job that has discovered more keys waits for room.
constexpr size_t kUncountedKeysMax = 16;
// A script discovers so many of the keys that it has listed in this node's copy.
constexpr size_t kListedKeysMax = 1024;
// A segment that fetches more is split.
constexpr size_t kSegmentBytesMax = size_t{16} << 20;
// About what a fetched record has besides its value, at most.
constexpr size_t kRecordOverheadBytes = 1024;
// Sets the parts of several clients' jobs apart from every connection's own commands.
constexpr uint64_t kNoClientBit = uint64_t{1} << 62;

bool IsAbandoned(const Job& job) { return job.is_abandoned != nullptr && job.is_abandoned(); }

bool IsNoWait(const Job& job) { return job.needs->no_wait; }

const JobResult& NoWaitAbort() {
  static const JobResult kResult = JobResult::Failed({FailureReason::kNoWaitAbort});
  return kResult;
}

JobResult NoQuorumFor(const Job& job, const Turn& turn) {
  return JobResult::Failed(Failure::NoQuorum(0, job.WriteNeed(*turn.view)));
}

// By name, as clients track them.
size_t CountChangedKeys(const GroupKeys& keys, std::span<const Change> changes) {
  absl::flat_hash_set<std::string_view> names;
  for (size_t i = 0; i < changes.size(); ++i) {
    if (changes[i].what != Change::What::kNone && FlaggedDbOf(keys[i]) < kDatabases)
      names.insert(std::string_view(keys[i]).substr(kRecordKeyPrefixBytes));
  }
  return names.size();
}

}  // namespace

TransactionRun::TransactionRun(const Deps& deps, Admit admit, std::vector<Job> jobs,
                               const Turn& turn)
    : deps_(deps),
      admit_(std::move(admit)),
      jobs_(std::move(jobs)),
      terms_(jobs_.front().Part(jobs_.front().commands, nullptr)),
      reads_(jobs_, turn.topology()) {
  SLOW_CHECK(std::all_of(jobs_.begin() + 1, jobs_.end(),
                         [this](const Job& each) { return MayRunTogether(jobs_.front(), each); }));
  if (jobs_.size() > 1) terms_.connection = deps.ids.Next() | kNoClientBit;
  for (const Job& each : jobs_) terms_.deadline_ms = std::max(terms_.deadline_ms, each.deadline_ms);
}

void TransactionRun::Start(const Turn& turn) {
  CHECK(phase_ == Phase::kIdle);
  // These events depend on what a key held.
  constexpr uint32_t kOfOldValue = EventBit('n') | EventBit('x') | EventBit('o') | EventBit('c');
  if ((deps_.channels.wanted_events() & kOfOldValue) == 0)
    reads_.MarkBlindKeys(jobs_, deps_.settings.rules);
  reads_.MarkOutlines(jobs_, deps_.settings.rules, *turn.view);
  // A wide segment may queue for one key, such as that of a list.
  const auto is_contended = [&](const std::string& key) {
    return deps_.contended.Has(key, turn.now_ms);
  };
  const bool competes = std::ranges::count_if(reads_.keys().record_keys(), is_contended) > 1;
  if (competes && DismissNoWait(turn)) return Restart(turn);
  Read(turn);
}

void TransactionRun::Enter(Phase phase, std::initializer_list<Phase> from) {
  CHECK(std::ranges::count(from, phase_) == 1);
  phase_ = phase;
}

void TransactionRun::Ask(Part::Step step, std::vector<size_t> keys, Next next, const Turn& turn) {
  CHECK((step == Part::Step::kPrepare) == (phase_ == Phase::kPreparing));
  // A lock is released through its commit record. A plain read waits, which could deadlock with
  // locks held.
  CHECK(step == Part::Step::kPrepare || decision_.is_open() != Part::OnlyReads(step));
  if (keys.empty()) return (this->*next)({}, turn);
  asked_ms_ = turn.now_ms;
  PartSender::Plan plan{step, reads_.keys().all(), std::move(keys), decision_.key()};
  // A lock lasts until the deadline of the job that has taken it.
  RequestCost step_cost = cost();
  step_cost.holds_keys = step == Part::Step::kLock || step == Part::Step::kTryLock;
  if (step_cost.holds_keys) step_cost.late_ms += 2 * worker_ms_;
  if (step_cost.holds_keys || step_cost.transaction_keys > 0 || step_cost.value_bytes > 0 ||
      late_ms_ > 0)
    plan.each = step_cost;
  if (step == Part::Step::kPause || phase_ == Phase::kValidating)
    plan.ticket = attempt_.pause_ticket;
  if (Part::OnlyReads(step)) plan.bytes_max = FetchedBytesMax();
  if (step == Part::Step::kRead && reads_by_quorum_) plan.reader = &deps_.reader;
  std::shared_ptr<BorrowedStrings> borrowed;
  if (step == Part::Step::kPrepare) {
    plan.when_durable = decision_.is_open();
    plan.describe = [this](size_t key, Share::Key* share) { Describe(key, share); };
  } else {
    const bool borrows = failed_borrowings_ < kFailedBorrowingsMax &&
                         reads_.size() <= kOwnKeysMax && !jobs_.front().needs->is_slow;
    borrowed = std::make_shared<BorrowedStrings>(deps_.stripes, deps_.settings);
    for (const size_t key : plan.keys) {
      if (borrows && reads_.detail(key) == Detail::kValue)
        borrowed->Consider(reads_.keys()[key], *turn.view);
    }
    plan.describe = [this, borrowed](size_t key, Share::Key* share) {
      share->detail = borrowed->Has(share->key) ? Detail::kOutline : reads_.detail(key);
    };
  }
  auto hear = [self = shared_from_this(), step, next, borrowed, bytes_max = plan.bytes_max](
                  Votes&& votes, const Turn& then) {
    self->after_ = std::max(self->after_, votes.after);
    if (votes.bytes > bytes_max) {
      const bool is_segment = self->jobs_.front().commands->is_segment;
      return self->Fail(is_segment ? NoWaitAbort() : JobResult::Rejected(kReplyTooLarge), then);
    }
    if (votes.failure.has_value()) {
      if (IsErrorReply(votes.failure->reply, kOutOfMemory))
        return self->OnFull(votes.failed_keys, then);
      if (step == Part::Step::kPrepare && votes.failure->outcome == Outcome::kRefused &&
          votes.failure->failure.reason == FailureReason::kDiskFull &&
          self->OnDiskFull(votes.failed_keys, then))
        return;
      const bool was_final = step == Part::Step::kPrepare && !self->decision_.is_open();
      return was_final ? self->Fail(*votes.failure, then)
                       : self->OnFailure(*votes.failure, votes.failed_keys, then);
    }
    if (!votes.conflicts.empty() && step == Part::Step::kPause) return self->OnPauseRefused(then);
    if (!votes.conflicts.empty()) return self->OnConflict(votes.conflicts, then);
    std::vector<size_t> lacking;
    for (auto& [key, record] : votes.records) {
      if (borrowed != nullptr && !borrowed->Fill(self->reads_.keys()[key], &record, *then.view))
        lacking.push_back(key);
    }
    lacking.empty() ? ((*self).*next)(std::move(votes), then) : self->OnNotBorrowed(lacking, then);
  };
  std::make_shared<PartSender>(deps_.router, deps_.settings.rules, terms_, std::move(plan),
                               std::move(hear))
      ->Start(turn);
}

void TransactionRun::Describe(size_t key, Share::Key* share) const {
  const Change& change = share->change = computation_->changes()[key];
  const bool is_checked =
      !Sabotaged(deps_.settings.rules.keep_unchanged) || change.what == Change::What::kNone;
  if (is_checked && !reads_.is_blind(key))
    share->seen = WatchedState::Of(reads_.records()[key], computed_ms_);
  const bool brings_data = change.what == Change::What::kPut || !change.bytes.empty();
  share->fits_full_disk =
      !attempt_.takes_disk_room[key] && (brings_data || change.what == Change::What::kDelta);
  // A page changes together with its root, so checking the root is enough.
  share->needs_room =
      attempt_.needs_room[key] && brings_data && !IsPageKey(share->key) && !share->fits_full_disk;
}

bool TransactionRun::HasAnyKey(const Job& job, std::span<const size_t> keys,
                               const Turn& turn) const {
  GroupKeys its({&job, 1}, turn.topology());
  return std::ranges::any_of(keys,
                             [&](size_t key) { return its.Find(reads_.keys()[key]).has_value(); });
}

bool TransactionRun::is_large() const {
  return reads_.size() > kQuickBatchKeysMax || std::ranges::any_of(jobs_, IsLarge);
}

// An MGET stops when its client could not take the reply.
size_t TransactionRun::FetchedBytesMax() const {
  if (jobs_.size() > 1) return SIZE_MAX;
  const Commands& commands = *jobs_.front().commands;
  if (commands.is_segment) return kSegmentBytesMax;
  const bool is_mget = commands.single() != nullptr && commands.single()->row->join == Join::kArray;
  return is_mget && commands.reply_bytes_max != kNoReplyLimit
             ? commands.reply_bytes_max + reads_.size() * kRecordOverheadBytes
             : SIZE_MAX;
}

RequestCost TransactionRun::cost() const {
  uint64_t bytes = 0;
  for (const Record& record : reads_.records()) {
    for (const Version& version : record.versions) bytes += version.payload.size();
  }
  if (computation_ != nullptr) {
    for (const Change& change : computation_->changes()) bytes += change.bytes.size();
  }
  return {.transaction_keys = is_large() ? reads_.size() : 0,
          .value_bytes = bytes < TimeoutExtension::kLargeBytes ? 0 : bytes,
          .tries = restarts_,
          .late_ms = late_ms_};
}

bool TransactionRun::IsLeased(size_t key, const Turn& turn) const {
  return reads_.size() <= kOwnKeysMax &&
         deps_.own_copy.IsLeasedAs(reads_.keys()[key], reads_.records()[key], computed_ms_, turn);
}

// Waits for admission, unless it holds locks or pauses: the admitted runs may need those keys.
bool TransactionRun::AwaitsRoom(void (TransactionRun::*step)(const Turn&)) {
  const auto is_wide = [](const Job& job) {
    return job.needs->keys.size() > kUncountedKeysMax && job.commands->HasScripts();
  };
  if (ticket_ != nullptr || decision_.is_open() || attempt_.pause_ticket != 0 ||
      std::ranges::none_of(jobs_, is_wide))
    return false;
  ticket_ = std::make_shared<const size_t>(reads_.size());
  return !admit_(ticket_, [self = shared_from_this(), step](const Turn& then) {
    ExtendDeadline(&self->terms_.deadline_ms, then);
    ((*self).*step)(then);
  });
}

// --- read

// A read waits for other transactions, which is safe only while this one has no lock.
void TransactionRun::Read(const Turn& turn) {
  if (AwaitsRoom(&TransactionRun::Read)) return;
  Enter(Phase::kReading, {Phase::kIdle, Phase::kComputing});
  CHECK(!jobs_.empty());
  const auto is_unread = [this](size_t key) { return reads_.is_unread(key); };
  if (decision_.is_open())
    return Ask(Part::Step::kTryLock, reads_.Where(is_unread), &TransactionRun::OnLocked, turn);

  if (LacksWritableMajority(*turn.view) && std::ranges::all_of(jobs_, CannotWrite)) ReadByQuorum();
  // The pages of a contended key are in its slot.
  absl::flat_hash_set<uint16_t> slots;
  const bool locks_all = conflicts_ >= (RunsAlone(jobs_.front()) ? 1 : kLocksAllAfter);
  for (const std::string& key : reads_.keys().record_keys()) {
    if (attempt_.pause_ticket != 0 || reads_by_quorum_) break;
    if (locks_all || (!jobs_.front().needs->is_slow && deps_.contended.Has(key, turn.now_ms)))
      slots.insert(SplitRecordKey(key)->slot);
  }
  std::vector<size_t> elsewhere;
  for (size_t key = 0; key < reads_.size(); ++key) {
    const std::string& name = reads_.keys()[key];
    if (!slots.empty() && slots.contains(SplitRecordKey(name)->slot)) {
      attempt_.to_lock.push_back(key);
    } else if (is_unread(key)) {
      auto own = reads_.size() <= kOwnKeysMax
                     ? deps_.own_copy.DecidedRecord(name, turn, reads_.detail(key))
                     : std::nullopt;
      own.has_value() ? reads_.Set(key, *std::move(own)) : elsewhere.push_back(key);
    }
  }
  Ask(Part::Step::kRead, std::move(elsewhere), &TransactionRun::OnRead, turn);
}

bool TransactionRun::LacksWritableMajority(const ClusterView& view) const {
  const auto is_well = [&](Peer peer) { return !view.has_disk_trouble(peer); };
  if (std::ranges::all_of(view.members(), is_well)) return false;
  return std::ranges::any_of(reads_.keys().record_keys(), [&](const std::string& key) {
    const ReplicaSet& replicas = view.ReplicasOf(view.VnodeOfRecordKey(key));
    PeerList well;
    std::ranges::copy_if(view.ReachableOf(replicas), std::back_inserter(well), is_well);
    return !replicas.IsMajority(well);
  });
}

void TransactionRun::ReadByQuorum() {
  reads_by_quorum_ = true;
  terms_.consistency.read = Level::Quorum();  // whatever the client has chosen
}

void TransactionRun::OnRead(Votes&& votes, const Turn& turn) {
  CHECK(phase_ == Phase::kReading);
  for (auto& [key, record] : votes.records)
    reads_.Set(key, std::move(record), votes.records.size() == 1);
  if (attempt_.to_lock.empty()) return Compute(turn);
  if (MayPause(turn)) return Pause(turn);
  decision_.Open(ExtraTimeMs(cost(), turn) + 2 * worker_ms_, turn);
  Ask(Part::Step::kLock, std::exchange(attempt_.to_lock, {}), &TransactionRun::OnLocked, turn);
}

void TransactionRun::OnLocked(Votes&& votes, const Turn& turn) {
  CHECK(phase_ == Phase::kReading);
  CHECK(decision_.is_open());
  for (auto& [key, record] : votes.records) {
    reads_.Set(key, std::move(record));
    // Several jobs were queued, so the key is still contended.
    const std::string& name = reads_.keys()[key];
    if (jobs_.size() > 1 && deps_.contended.Has(name, turn.now_ms))
      deps_.contended.Note(name, turn.now_ms);
  }
  // The previous lock holders may have written its other keys, too.
  const bool has_waited = attempt_.discoveries == 0 && reads_.size() <= kOwnKeysMax;
  for (size_t key = 0; has_waited && key < reads_.size(); ++key) {
    if (reads_.is_blind(key)) continue;
    std::optional<Record> own =
        deps_.own_copy.DecidedRecord(reads_.keys()[key], turn, reads_.detail(key));
    if (own.has_value() && !KnowsNoMoreThan(*own, reads_.records()[key].context) &&
        KnowsNoMoreThan(reads_.records()[key], own->context))
      reads_.Set(key, *std::move(own));
  }
  if (restarts_ < Computation::kTriesMax) ExtendDeadline(&terms_.deadline_ms, turn);
  Compute(turn);
}

// The script may have used its listings already, so the key must not correct them.
std::optional<Record> TransactionRun::DiscoverOwn(Job& job, const MissingInputs::Key& key,
                                                  const std::string& record_key, const Turn& turn) {
  const ScriptQueries* const queries = job.needs->queries.get();
  const bool has_room = KeyCountOf(job) < (queries == nullptr ? Share::kKeysMax : kListedKeysMax) &&
                        reads_.size() + computation_->discovered().size() < kOwnKeysMax;
  if (!has_room || deps_.contended.Has(record_key, turn.now_ms)) return {};
  std::optional<Record> own = deps_.own_copy.DecidedRecord(record_key, turn);
  if (!own.has_value()) return {};
  if (queries != nullptr && !Sabotaged(deps_.settings.rules.discover_listed)) {
    const Version* const live = NewestLive(*own, computed_ms_);
    const uint64_t cursor = CursorOfKey(turn.topology(), key.name);
    if (live == nullptr || !queries->IsInAllListings(cursor, key.name, key.db, live->kind))
      return {};
  }
  job.needs->AddKeys({&key, 1});
  return own;
}

void TransactionRun::Compute(const Turn& turn) {
  Enter(Phase::kComputing, {Phase::kReading, Phase::kValidating});
  SLOW_CHECK(reads_.Where([this](size_t key) { return reads_.is_unread(key); }).empty());
  computed_ms_ = turn.expiry_ms();
  computation_ = std::make_shared<Computation>(deps_.computation, jobs_, reads_.keys(), turn);
  if (!Sabotaged(deps_.settings.rules.fetch_on_demand))
    computation_->set_outlines(reads_.Where([this](size_t key) { return reads_.LacksValue(key); }));
  if (computation_->needs_worker()) {
    const auto go_on = [self = shared_from_this(), begun_ms = turn.now_ms](const Turn& then) {
      self->worker_ms_ = std::min(then.now_ms - begun_ms, kWorkerTimeoutsMax * then.timeout_ms);
      ExtendDeadline(&self->terms_.deadline_ms, then);
      self->OnComputed(then);
    };
    return computation_->RunOnWorker(reads_.records(), deps_.waits, go_on, turn);
  }
  const auto discover = [&](size_t job, const MissingInputs::Key& key,
                            const std::string& record_key) {
    return DiscoverOwn(jobs_[job], key, record_key, turn);
  };
  // After a failed validation the own copy may be behind for further keys, too.
  const bool lists = jobs_.front().needs->queries != nullptr;
  const bool discovers = failed_validations_ == 0 && conflicts_ < (lists ? 1 : kTrustsOwnCopyUntil);
  computation_->Run(reads_.records(), discovers ? Computation::Discoverer(discover) : nullptr);
  for (Computation::Discovered& each : computation_->discovered()) {
    reads_.Add(each.key, turn.topology());
    reads_.Set(reads_.size() - 1, std::move(each.record));
    if (!lists) attempt_.found.push_back(std::move(each.key));
  }
  OnComputed(turn);
}

void TransactionRun::OnComputed(const Turn& turn) {
  CHECK(phase_ == Phase::kComputing);
  const Job& first = jobs_.front();
  // Without locks a long command would lose to every other writer, or want other pages each time.
  const bool needs_locks =
      computation_->has_met_long() ||
      (computation_->is_void() && IsLarge(first) && first.needs->is_long && !decision_.is_open());
  if (needs_locks) return OnConflict(reads_.Where([](size_t) { return true; }), turn);
  if (computation_->has_met_wrong_page() && conflicts_ < kWrongPagesMax) {
    for (size_t key = 0; key < reads_.size(); ++key) reads_.Forget(key);
    return OnConflict({}, turn);
  }
  if (computation_->is_void()) return Discover(turn);
  // For example, a SET with an expiry in the past deletes the key if it exists.
  const std::vector<size_t> not_overwritten = reads_.Where([this](size_t key) {
    return reads_.is_blind(key) && computation_->changes()[key].what != Change::What::kPut;
  });
  for (const size_t key : not_overwritten) reads_.Forget(key);
  if (!not_overwritten.empty()) return Read(turn);
  if (computation_->writes()) return Prepare(turn);
  computation_->was_killed() ? Validate(turn) : CommitBarrier(&TransactionRun::Validate, turn);
}

// A job that is by itself and misses keys for the first time may find others waiting for them, so
// it goes through the queue again.
bool TransactionRun::MayDiscover(const Job& job, const MissingInputs& missing_inputs) const {
  if (IsLarge(job) && job.needs->is_long) return attempt_.discoveries < kDiscoveriesOfWriterMax;
  const bool is_first_miss = jobs_.size() == 1 && restarts_ == 0 && job.needs->keys.empty();
  const bool writes = computation_->has_begun_to_write();
  return missing_inputs.AreOnlyKeys() && job.needs->queries == nullptr &&
         (writes || !job.needs->is_slow) && !is_first_miss &&
         attempt_.discoveries < (writes ? kDiscoveriesOfWriterMax : kDiscoveriesMax) &&
         KeyCountOf(job) + missing_inputs.keys.size() <= Share::kKeysMax &&
         reads_.size() < kOwnKeysMax;
}

void TransactionRun::Discover(const Turn& turn) {
  CHECK(computation_->is_void());
  std::vector<MissingInputs::Key> wanted;
  for (size_t i = 0; i < jobs_.size(); ++i)
    std::ranges::copy(computation_->missing_inputs(i).keys, std::back_inserter(wanted));
  ExtendDeadline(&terms_.deadline_ms, turn);
  if (reads_.WantValues(wanted, turn.topology())) return Read(turn);
  const size_t known = reads_.size();
  std::vector<Job> staying;
  std::vector<std::pair<Job::Then, JobResult>> leaving;
  for (size_t i = 0; i < jobs_.size(); ++i) {
    const MissingInputs& missing_inputs = computation_->missing_inputs(i);
    if (!missing_inputs.empty() && !MayDiscover(jobs_[i], missing_inputs)) {
      leaving.emplace_back(std::move(jobs_[i].then),
                           JobResult{Outcome::kWants, 0, missing_inputs.Encode()});
      continue;
    }
    jobs_[i].needs->AddKeys(missing_inputs.keys);
    for (const MissingInputs::Key& key : missing_inputs.keys) reads_.Add(key, turn.topology());
    attempt_.found.insert(attempt_.found.end(), missing_inputs.keys.begin(),
                          missing_inputs.keys.end());
    staying.push_back(std::move(jobs_[i]));
  }
  jobs_ = std::move(staying);
  reads_.DeferValues(known, *turn.view);
  ++attempt_.discoveries;
  if (jobs_.empty()) AbortAttempt(turn);
  for (auto& [then, result] : leaving) then(std::move(result), turn);
  if (!jobs_.empty()) Read(turn);
}

// --- prepare, or validate

// The keys were read at different times. They form a snapshot if all are unchanged (invariant 11).
void TransactionRun::Validate(const Turn& turn) {
  if (AwaitsRoom(&TransactionRun::Validate)) return;
  Enter(Phase::kValidating, {Phase::kComputing});
  CHECK(!computation_->writes());
  const Rules& rules = deps_.settings.rules;
  if (computation_->was_killed() || Sabotaged(rules.look_twice) ||
      (attempt_.pause_ticket != 0 && Sabotaged(rules.validate_paused)))
    return Finish(turn);
  const auto is_in_doubt = [&](size_t key) {
    return !reads_.is_read_last(key) && !IsLeased(key, turn);
  };
  std::vector<size_t> in_doubt = reads_.Where(is_in_doubt);
  Resume(in_doubt, turn);
  Ask(decision_.is_open() ? Part::Step::kTryLock : Part::Step::kRead, std::move(in_doubt),
      &TransactionRun::OnValidated, turn);
}

void TransactionRun::OnValidated(Votes&& votes, const Turn& turn) {
  CHECK(phase_ == Phase::kValidating);
  // A key that is absent both times may have been written and flushed in between.
  if (MeetsFlush()) return RestartAfterFlush(turn);
  std::vector<size_t> changed;
  for (auto& [key, record] : votes.records) {
    if (reads_.Matches(key, record)) continue;
    changed.push_back(key);
    reads_.Set(key, std::move(record), votes.records.size() == 1);
  }
  if (changed.empty()) return Finish(turn);
  // Where others change besides the contended keys, it would take long to learn them one by one.
  if (attempt_.pause_ticket != 0)
    return OnConflict(reads_.Where([](size_t) { return true; }), turn);
  // The first time, its own copy may just have been behind.
  ++failed_validations_ % 2 == 1 ? Compute(turn) : OnConflict(changed, turn);
}

// A single share needs no commit record: its primary commits it in one phase.
void TransactionRun::Prepare(const Turn& turn) {
  if (AwaitsRoom(&TransactionRun::Prepare)) return;
  Enter(Phase::kPreparing, {Phase::kComputing});
  CHECK(!computation_->is_void());
  CHECK(attempt_.prepared_keys == 0);
  Resume({}, turn);
  if (MeetsFlush()) return RestartAfterFlush(turn);
  const bool is_extended = deps_.timeout_extension.MoreMs(turn.now_ms) > 0;
  if (is_extended && reads_.size() > kNarrowKeysMax)
    late_ms_ = std::max(late_ms_, kExtendedTimeouts * turn.timeout_ms);
  const auto needs_decision = [this](const Job& each) {
    if (each.needs->barrier != nullptr) return true;
    const Commands::Command* const single = each.commands->single();
    return single != nullptr && IsDecidedPop(*single->row, deps_.settings.rules);
  };
  const bool is_one_share = reads_.size() <= Share::kKeysMax &&
                            turn.view->CommonVnode(reads_.keys().record_keys()).has_value();
  // A concurrent flush would delete a tree with an earlier timestamp, but not the share's other
  // keys.
  const auto is_new_page = [this](size_t key) {
    return IsPageKey(reads_.keys()[key]) && reads_.records()[key].empty() &&
           !Sabotaged(deps_.settings.rules.date_new_trees);
  };
  if (!decision_.is_open() && (!is_one_share || !reads_.Where(is_new_page).empty() ||
                               std::ranges::any_of(jobs_, needs_decision)))
    decision_.Open(ExtraTimeMs(cost(), turn), turn);
  if (!is_one_share) terms_.writer = deps_.events.TagParts(writer_);
  NoteRoom(turn);
  std::vector<size_t> keys;
  for (size_t key = 0; key < reads_.size(); ++key) {
    const bool is_written = computation_->changes()[key].what != Change::What::kNone;
    (is_one_share || is_written || !IsLeased(key, turn) ? keys : attempt_.leased).push_back(key);
  }
  Ask(Part::Step::kPrepare, std::move(keys), &TransactionRun::OnPrepareVotes, turn);
}

void TransactionRun::OnPrepareVotes(Votes&& votes, const Turn& turn) {
  CHECK(phase_ == Phase::kPreparing);
  attempt_.prepared_keys += votes.yes_keys;
  if (!decision_.is_open()) return Finish(turn);
  std::ranges::move(votes.prepared, std::back_inserter(attempt_.prepared));
  // Keys that are still leased are checked once more when the others have their shares.
  std::vector<size_t> unleased;
  for (const size_t key : std::exchange(attempt_.leased, {}))
    (IsLeased(key, turn) ? attempt_.leased : unleased).push_back(key);
  if (!unleased.empty() && !Sabotaged(deps_.settings.rules.check_reads))
    return Ask(Part::Step::kPrepare, std::move(unleased), &TransactionRun::OnPrepareVotes, turn);
  // Within one database, the primaries see to it that all shares are on the same side of a flush.
  if (MeetsFlush() && !std::has_single_bit(Dbs())) return RestartAfterFlush(turn);
  CommitBarrier(&TransactionRun::Decide, turn);
}

// --- decide

void TransactionRun::Decide(const Turn& turn) {
  // Renew the deadline, because a timeout from here on leaves the outcome unknown.
  ExtendDeadline(&terms_.deadline_ms, turn);
  if (Dismiss(IsAbandoned, NoWaitAbort(), turn)) return Restart(turn);
  const auto hear = [self = shared_from_this()](CommitRecord::Result result, const Turn& then) {
    self->OnDecided(result, then);
  };
  // Invariant 12: every key is prepared, or was only read and is still leased.
  const Rules& rules = deps_.settings.rules;
  CHECK(attempt_.prepared_keys + attempt_.leased.size() == reads_.size() ||
        Excused(rules.prepare_all) || Excused(rules.check_reads));
  Enter(Phase::kDeciding, {Phase::kPreparing});
  decision_.Commit(reads_.keys().record_keys(), terms_, hear, turn);
}

void TransactionRun::OnDecided(CommitRecord::Result result, const Turn& turn) {
  CHECK(phase_ == Phase::kDeciding);
  // Invariant 13: nothing is announced if the write of the commit record has an unknown outcome.
  CHECK(decision_.is_open() == (result != CommitRecord::Result::kUnknown));
  switch (result) {
    case CommitRecord::Result::kCommitted:
      Enter(Phase::kCommitted, {Phase::kDeciding});
      AnnounceCommit(turn);
      return is_large() ? AwaitPrimaries(turn) : Finish(turn);
    case CommitRecord::Result::kAborted:
      return RestartWithMoreTime(turn);
    case CommitRecord::Result::kExpired:
      if (restarts_ < deps_.settings.request_timeouts_max) return Restart(turn);
      [[fallthrough]];
    case CommitRecord::Result::kRefused:
      return Fail(NoQuorumFor(terms_, turn), turn);
    case CommitRecord::Result::kUnknown:
      return Fail(JobResult::Failed(Failure::WriteTimeout(0, terms_.WriteNeed(*turn.view))), turn);
  }
}

void TransactionRun::AnnounceCommit(const Turn& turn) {
  CHECK(phase_ == Phase::kCommitted);
  if (const uint64_t tag = std::exchange(terms_.writer, writer_); tag != writer_) {
    const size_t keys = CountChangedKeys(reads_.keys(), computation_->changes());
    deps_.events.TellEndOfParts(tag, keys, turn);
  }
  decision_.AnnounceCommit(reads_.keys().record_keys(), turn);
}

// --- finish

// The primaries apply a large transaction gradually. Meanwhile DBSIZE would count a part of it, and
// other commands might time out. So the reply waits for a DBSIZE, which reaches each primary after
// the verdict. It has no level, as the number does not matter. The transaction is committed even if
// that fails.
void TransactionRun::AwaitPrimaries(const Turn& turn) {
  CHECK(phase_ == Phase::kCommitted);
  const std::string_view args[] = {"dbsize"};
  const Request request{.row = deps_.commands.Find(args[0]),
                        .args = args,
                        .deadline_ms = turn.now_ms + ExtraTimeMs(cost(), turn)};
  const auto end = [self = shared_from_this()](const std::string&, const Failure&,
                                               const Turn& then) { self->Finish(then); };
  deps_.keyspace.Submit(request, turn, end);
}

void TransactionRun::Finish(const Turn& turn) {
  // A transaction that writes has committed by now, in two phases or in one.
  CHECK(phase_ == Phase::kValidating || !decision_.is_open());
  Enter(Phase::kEnded, {Phase::kValidating, Phase::kPreparing, Phase::kCommitted});
  ReleaseReadKeys(turn);
  const auto answer = [this, self = shared_from_this()](const Turn& then) {
    for (size_t i = 0; i < jobs_.size(); ++i) {
      JobResult result = computation_->End(i, after_, then);
      TellNotifications(deps_.channels, computation_->events(i), then.topology().databases(),
                        jobs_[i].client_loop, then.out, deps_.events.DeliveryIn(*then.view));
      jobs_[i].then(std::move(result), then);
    }
  };
  ExtendDeadline(&terms_.deadline_ms, turn);
  AwaitSite(deps_.router.rounds(), attempt_.prepared, terms_.deadline_ms, answer, turn);
}

// A read-only transaction has prepared nothing, so for its participants an abort only unlocks.
void TransactionRun::ReleaseReadKeys(const Turn& turn) {
  Resume({}, turn);
  decision_.AnnounceAbort(reads_.keys().record_keys(), turn);
}

void TransactionRun::Fail(const JobResult& result, const Turn& turn) {
  Enter(Phase::kEnded,
        {Phase::kIdle, Phase::kReading, Phase::kValidating, Phase::kPreparing, Phase::kDeciding});
  AbortAttempt(turn);
  for (size_t i = 0; i < jobs_.size(); ++i) {
    if (result.outcome == Outcome::kUnknown)
      deps_.events.TellEventsOfUnknown(computation_->events(i), turn.loop, turn);
    jobs_[i].then(JobResult(result), turn);
  }
}

// --- abort

void TransactionRun::AbortAttempt(const Turn& turn) {
  CHECK(phase_ != Phase::kCommitted);
  Resume({}, turn);
  if (const uint64_t tag = std::exchange(terms_.writer, writer_); tag != writer_)
    deps_.events.TellEndOfParts(tag, decision_.is_open() ? kPartsDropped : 0, turn);
  decision_.AnnounceAbort(reads_.keys().record_keys(), turn);
}

// Reads cost next to nothing by themselves, so only writes make up for the locks.
bool TransactionRun::DismissNoWait(const Turn& turn) {
  const auto writes = [](const auto& command) { return (command.row->flags & kFlagReadonly) == 0; };
  size_t count = 0;
  for (const Job& job : jobs_) count += std::ranges::count_if(job.commands->list, writes);
  const bool locks_pay = 2 * count >= reads_.size() && deps_.contended.AreFew(turn.now_ms);
  return !locks_pay && Dismiss(IsNoWait, NoWaitAbort(), turn);
}

void TransactionRun::OnConflict(std::span<const size_t> keys, const Turn& turn) {
  if (MeetsFlush()) return RestartAfterFlush(turn);
  // A blind write timed out on a lock, most likely in a deadlock through another key of this run.
  const auto is_blind = [this](size_t key) { return reads_.is_blind(key); };
  if (std::ranges::any_of(keys, is_blind)) {
    for (const size_t key : reads_.Where(is_blind))
      deps_.contended.Note(reads_.keys()[key], turn.now_ms);
  }
  for (const size_t key : keys) {
    deps_.contended.Note(reads_.keys()[key], turn.now_ms);
    if (!is_blind(key)) reads_.Forget(key);
  }
  ++conflicts_;
  // A conflict shows that others make progress, so the wait does not count towards the timeout.
  if (restarts_ < Computation::kTriesMax) ExtendDeadline(&terms_.deadline_ms, turn);
  DismissNoWait(turn);
  Restart(turn);
}

// This node's copy has another version than the primary's. The second time, the key is locked.
void TransactionRun::OnNotBorrowed(std::span<const size_t> keys, const Turn& turn) {
  if (++failed_borrowings_ > 1) return OnConflict(keys, turn);
  for (const size_t key : keys) {
    if (!reads_.is_blind(key)) reads_.Forget(key);
  }
  ExtendDeadline(&terms_.deadline_ms, turn);
  Restart(turn);
}

// The share is aborted with the others even if it was prepared, so the attempt has no effect.
void TransactionRun::OnFailure(const JobResult& result, std::span<const size_t> keys,
                               const Turn& turn) {
  const bool needs_no_primary = result.failure.reason == FailureReason::kDiskFailed ||
                                result.failure.reason == FailureReason::kTopologyChanging;
  if (needs_no_primary && !reads_by_quorum_ && std::ranges::all_of(jobs_, CannotWrite)) {
    ReadByQuorum();
    return Restart(turn);
  }
  const bool is_unknown = result.outcome == Outcome::kUnknown;
  // One attempt with so many keys may outlast all timeouts of a request.
  if (is_unknown && reads_.size() > kOwnKeysMax && restarts_ < kLongRestartsMax)
    ExtendDeadline(&terms_.deadline_ms, turn);
  // A level above a majority does not wait for a replica that is down.
  const auto lacks_replica = [&](size_t key) {
    const ClusterView& view = *turn.view;
    const ReplicaSet& replicas = view.ReplicasOf(view.VnodeOfRecordKey(reads_.keys()[key]));
    const uint32_t need = terms_.consistency.write.Of(replicas.n());
    return need > replicas.Majority() && !replicas.Suffice(view.AliveOf(replicas), need);
  };
  const bool is_hopeless = phase_ == Phase::kPreparing && std::ranges::any_of(keys, lacks_replica);
  if (is_unknown && !is_hopeless && deps_.router.timeouts().HasTime(terms_, turn))
    return RestartWithMoreTime(turn);
  const auto has_key = [&](const Job& job) { return HasAnyKey(job, keys, turn); };
  const bool lacks_quorum =
      result.failure.lacks_quorum() && result.failure.reason != FailureReason::kInDoubt;
  Dismiss(has_key, is_unknown || lacks_quorum ? NoQuorumFor(terms_, turn) : result.AsRefusal(),
          turn);
  // The router gives a client's jobs more time if their replicas respond, and only then.
  terms_.deadline_ms = std::max(terms_.deadline_ms, turn.now_ms);
  Restart(turn);
}

bool TransactionRun::Dismiss(absl::FunctionRef<bool(const Job&)> leaves, const JobResult& refusal,
                             const Turn& turn) {
  if (std::ranges::none_of(jobs_, leaves)) return false;
  AbortAttempt(turn);
  for (Job& each : std::exchange(jobs_, {}))
    leaves(each) ? each.then(JobResult(refusal), turn) : jobs_.push_back(std::move(each));
  return true;
}

// The same time would run out again under the same load. A dead node is no sign of load.
void TransactionRun::RestartWithMoreTime(const Turn& turn) {
  const uint64_t took_ms = turn.now_ms - std::min(turn.now_ms, asked_ms_);
  if (took_ms >= deps_.settings.doubt_ms && (restarts_ > 0 || turn.view->are_all_alive()) &&
      !Sabotaged(deps_.settings.rules.lengthen_attempts))
    late_ms_ = std::min(std::max(late_ms_, kTimePerLateStep * took_ms),
                        kLateTimeoutsMax * turn.timeout_ms);
  Restart(turn);
}

void TransactionRun::Restart(const Turn& turn) {
  Enter(Phase::kIdle, {Phase::kIdle, Phase::kReading, Phase::kComputing, Phase::kValidating,
                       Phase::kPreparing, Phase::kDeciding});
  AbortAttempt(turn);
  if (jobs_.empty()) return;
  if (++restarts_ >= (jobs_.front().needs->is_slow ? Computation::kTriesMax : kRestartsMax))
    return Fail(JobResult::Failed({FailureReason::kContended}), turn);
  // Forget the discovered keys: a name that a script built from a counter will differ in the next
  // attempt. A key that is discovered a second time stays.
  std::erase_if(attempt_.found,
                [this](const MissingInputs::Key& key) { return dropped_.contains(key); });
  for (const MissingInputs::Key& key : attempt_.found) {
    for (Job& each : jobs_) each.needs->DropKey(key);
    dropped_.insert(key);
  }
  attempt_ = {};
  reads_.Rebuild(jobs_, turn.topology());
  const uint64_t backoff_ms = restarts_ <= kLocksAllAfter
                                  ? 0
                                  : Hash64(std::to_string(turn.steady_us), deps_.clock.actor()) %
                                        std::min(restarts_, kBackoffMsMax);
  ReadAt(turn.now_ms + backoff_ms, turn);
}

void TransactionRun::ReadAt(uint64_t at_ms, const Turn& turn) {
  CHECK(!decision_.is_open());
  if (turn.now_ms >= at_ms) return Read(turn);
  deps_.waits.UntilTick(
      [self = shared_from_this(), at_ms](const Turn& then) { self->ReadAt(at_ms, then); });
}

}  // namespace kindred
