#include "coordinator/optimistic_run.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <numeric>
#include <utility>

#include "channels/change_feed.h"
#include "channels/writer_tag.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "resp/errors.h"
#include "state/timeout_extension.h"
#include "store/keys.h"

namespace kindred {
namespace {

// An ordinary transaction begins anew as long as it has time; this bound is never met in practice.
constexpr uint32_t kOrdinaryTriesMax = 1000;

// After so many tries it queues for all of its keys, one vnode after the other.
constexpr uint32_t kQueuesForAllAfter = 8;

// A script that needs more runs to find its keys, or a batch with more keys, leaves that to dry
// runs (coordinator/key_discovery.h). One that has begun to write gets more: while it was away
// others would take the job that it has popped, and it would want other keys.
constexpr uint32_t kDiscoveriesMax = 4;
constexpr uint32_t kDiscoveriesOfWriterMax = 32;
constexpr size_t kDiscoveredTogetherMax = 2048;

// Sets the parts of several clients' jobs apart from every connection's own commands.
constexpr uint64_t kNoClientBit = uint64_t{1} << 62;

// A key has changed, or the part has given way to an earlier transaction.
bool IsOvertaken(const JobResult& result) {
  return result.outcome == Outcome::kDone && (result.reply == "*-1\r\n" || result.reply == "_\r\n");
}

bool IsAbandoned(const Job& job) { return job.is_abandoned != nullptr && job.is_abandoned(); }
bool GivesWay(const Job& job) { return job.needs->gives_way; }

// Of a vnode whose primary is this node, if that is found soon.
std::string NewDecision(const CoordinatorParts& parts, Dot since, uint64_t extra_ms,
                        const Turn& turn) {
  const uint64_t until_ms = turn.time_ms + parts.settings.decide_ms + extra_ms;
  std::string record_key;
  for (int i = 0; i < 32; ++i) {
    const uint64_t time = parts.clock.Name(turn.now_ms);
    const uint32_t vnode = LocateKey(turn.view->topology(), NameOfDecision(until_ms, since, time),
                                     kOwnDatabase, &record_key);
    if (turn.view->PrimaryOf(vnode) == kSelf) break;
  }
  return record_key;
}

}  // namespace

bool OptimisticRun::IsHeavy(const Job& job) {
  return job.needs->is_slow || job.needs->queries != nullptr ||
         KeyCountOf(job) > TransactionParts::kKeysMax;
}

OptimisticRun::OptimisticRun(const CoordinatorParts& parts, ContendedKeys& contended,
                             std::vector<Job> jobs, const Turn& turn)
    : parts_(parts),
      contended_(contended),
      jobs_(std::move(jobs)),
      terms_(jobs_.front().Part(jobs_.front().commands, nullptr)),
      keys_(jobs_, turn.topology()),
      is_heavy_(IsHeavy(jobs_.front())),
      is_large_(KeyCountOf(jobs_.front()) > TransactionParts::kKeysMax) {
  if (jobs_.size() > 1) terms_.connection = parts.ids.Next() | kNoClientBit;
  for (const Job& each : jobs_) terms_.deadline_ms = std::max(terms_.deadline_ms, each.deadline_ms);
}

// A segment may queue for one key, such as that of a list. For more it would take a round each.
void OptimisticRun::Start(const Turn& turn) {
  const auto is_contended = [&](const std::string& key) {
    return contended_.Has(key, turn.now_ms);
  };
  if (std::ranges::count_if(keys_.record_keys(), is_contended) > 1 && Drop(GivesWay, turn)) return;
  Read(0, !is_heavy_, turn);
}

void OptimisticRun::AskAll(size_t count, FanOut::CommandsOf commands_of, Router::How how,
                           OnAnswer on_answer, const Turn& turn) {
  open_ = count;
  auto hear = [self = shared_from_this(), round = ++round_, on_answer](
                  size_t index, JobResult&& result, const Turn& then) {
    if (round != self->round_) return false;
    self->after_ = std::max(self->after_, result.after);
    ((*self).*on_answer)(index, std::move(result), then);
    return round == self->round_;
  };
  // Keys are held until the deadline of the job that holds them; and with very many keys this turn
  // may itself have taken longer than a request timeout.
  Effort work = PartsEffort();
  work.holds_keys = on_answer == &OptimisticRun::OnQueued;
  FanOut::Plan plan{.jobs = count,
                    .keys = seen_.size(),
                    .how = how,
                    .each = is_large_ || work.holds_keys ? std::optional(work) : std::nullopt,
                    .commands_of = std::move(commands_of),
                    .on_answer = std::move(hear)};
  std::make_shared<FanOut>(parts_.router, terms_, std::move(plan))->Start(turn);
}

Effort OptimisticRun::PartsEffort() const {
  return {.transaction_keys = is_large_ ? seen_.size() : 0, .tries = tries_};
}

uint64_t OptimisticRun::LargeValueBytes() const {
  uint64_t bytes = written_bytes_;
  for (const Record& record : seen_) {
    for (const Version& version : record.versions) bytes += version.payload.size();
  }
  return bytes < TimeoutExtension::kLargeBytes ? 0 : bytes;
}

bool OptimisticRun::HasTime(const Turn& turn) const {
  return turn.now_ms + parts_.settings.hedge_ms_max < terms_.deadline_ms ||
         parts_.router.timeouts().IsBelowCeiling(terms_, turn);
}

// A key that a transaction has, this one waits for here, while it has none itself.
void OptimisticRun::Read(size_t from, bool may_use_own, const Turn& turn) {
  if (from == 0) is_unchecked_ = false;
  seen_.resize(keys_.size());
  is_queued_.resize(keys_.size());
  asked_.clear();
  for (size_t key = is_large_ ? 0 : from; key < keys_.size(); ++key) {
    is_queued_[key] =
        queues() && (tries_ >= kQueuesForAllAfter || contended_.Has(keys_[key], turn.now_ms));
    if (is_queued_[key] && !has_given_way_) continue;
    auto own = may_use_own && !is_queued_[key] ? parts_.own_copy.DecidedRecord(keys_[key], turn)
                                               : std::nullopt;
    is_unchecked_ = is_unchecked_ || own.has_value();
    own.has_value() ? static_cast<void>(seen_[key] = *std::move(own)) : asked_.push_back(key);
  }
  RecordFetch fetch;
  for (const size_t key : asked_) fetch.record_keys.push_back(keys_[key]);
  if (is_large_) fetch.each = PartsEffort();
  ++round_;
  const auto hear = [self = shared_from_this()](FetchedRecords&& fetched, const Turn& then) {
    self->OnRead(std::move(fetched), then);
  };
  FetchRecords(parts_, terms_, std::move(fetch), hear, turn);
}

void OptimisticRun::OnRead(FetchedRecords&& fetched, const Turn& turn) {
  after_ = std::max(after_, fetched.after);
  if (fetched.failure.has_value()) {
    for (size_t& key : fetched.failed_keys) key = asked_[key];
    return OnUnread(fetched.failed_keys, *fetched.failure, turn);
  }
  for (size_t i = 0; i < asked_.size(); ++i) seen_[asked_[i]] = std::move(fetched.records[i]);
  OnAllRead(turn);
}

// To read or hold keys writes nothing, so it does not matter whether a primary that is gone has.
void OptimisticRun::OnUnread(std::span<const size_t> keys, const JobResult& result,
                             const Turn& turn) {
  const bool is_unknown = result.outcome == Outcome::kUnknown;
  if (is_unknown && HasTime(turn)) return BeginAnew(turn);
  // The error of a read does not say that nothing was done.
  if (!is_unknown && result.failure.reason != FailureReason::kReadTimeout)
    return Refuse(keys, result, turn);
  const Failure failure = Failure::NoQuorum(0, terms_.WriteNeed(*turn.view));
  Refuse(keys, JobResult::Failed(failure), turn);
}

void OptimisticRun::OnAllRead(const Turn& turn) {
  has_given_way_ = false;
  const bool holds =
      queues() ? std::ranges::count(is_queued_, true) > 0 : tries_ > 0 && !seen_.empty();
  if (!holds) return Compute(turn);
  PlanParts(true, turn);
  queues() ? Queue(0, turn) : Hold(0, turn);
}

void OptimisticRun::Queue(size_t from, const Turn& turn) {
  const size_t at_once = parts_.settings.rules.queue_in_order ? 1 : SIZE_MAX;
  const auto is_queued = [this](size_t key) { return is_queued_[key]; };
  asked_.clear();
  for (size_t part = from; part < split_.size() && asked_.size() < at_once; ++part) {
    if (std::ranges::any_of(split_.KeysOf(part), is_queued)) asked_.push_back(part);
  }
  if (asked_.empty()) return Compute(turn);
  const auto queue = [this](size_t index, const Turn& then) {
    return split_.QueueOf(asked_[index], decision_, then);
  };
  AskAll(asked_.size(), queue, {}, &OptimisticRun::OnQueued, turn);
}

void OptimisticRun::OnQueued(size_t index, JobResult&& result, const Turn& turn) {
  has_given_way_ = IsOvertaken(result);
  if (has_given_way_) return OnOvertaken(turn);
  const size_t part = asked_[index];
  if (result.outcome != Outcome::kDone || !split_.ReadHeld(part, result.reply, seen_)) {
    return OnUnread(split_.KeysOf(part), result, turn);
  }
  is_unchecked_ = true;
  // Jobs have gathered, so the keys are still in demand.
  for (size_t key : split_.KeysOf(part)) {
    if (jobs_.size() > 1 && is_queued_[key] && tries_ == 0)
      contended_.Note(keys_[key], turn.now_ms);
  }
  if (tries_ < Computation::kTriesMax) ExtendDeadline(&terms_.deadline_ms, turn);
  if (--open_ == 0) Queue(asked_.back() + 1, turn);
}

void OptimisticRun::NoteContended(size_t part, const Turn& turn) {
  for (size_t key : split_.KeysOf(part)) contended_.Note(keys_[key], turn.now_ms);
}

void OptimisticRun::Hold(size_t from, const Turn& turn) {
  if (from == 0) is_unchecked_ = false;
  seen_.resize(keys_.size());
  asked_.resize(split_.size() - from);
  std::iota(asked_.begin(), asked_.end(), from);
  if (asked_.empty()) return Compute(turn);
  const auto hold = [this](size_t index, const Turn& then) {
    return split_.HoldOf(asked_[index], decision_, then);
  };
  AskAll(asked_.size(), hold, {}, &OptimisticRun::OnHeld, turn);
}

void OptimisticRun::OnHeld(size_t index, JobResult&& result, const Turn& turn) {
  const size_t part = asked_[index];
  if (IsOvertaken(result)) {
    NoteContended(part, turn);
    return OnOvertaken(turn);
  }
  if (result.outcome != Outcome::kDone || !split_.ReadHeld(part, result.reply, seen_)) {
    return OnUnread(split_.KeysOf(part), result, turn);
  }
  if (--open_ == 0) Compute(turn);
}

void OptimisticRun::Compute(const Turn& turn) {
  // Each key was read by itself: it is as if all had been read at one moment if all are the same
  // when they are read once more. For that the commands need not run again.
  bool is_same = !seen_.empty() && seen_.size() == seen_before_.size();
  for (size_t key = 0; key < seen_before_.size(); ++key) {
    if (seen_[key].versions == seen_before_[key].versions) continue;  // markers do not count
    is_same = false;
    if (queues()) contended_.Note(keys_[key], turn.now_ms);
  }
  if (is_same && !is_unchecked_) return EndDone(turn);
  seen_before_.clear();
  computed_ms_ = turn.time_ms;
  computation_ = std::make_shared<Computation>(parts_, jobs_, keys_, turn);
  if (!computation_->needs_worker()) {
    ComputeOnLoop(turn);
    return OnComputed(turn);
  }
  const auto go_on = [self = shared_from_this()](const Turn& then) {
    ExtendDeadline(&self->terms_.deadline_ms,
                   then);  // what it took is not counted: others are asked only now
    self->OnComputed(then);
  };
  computation_->RunBeside(seen_, parts_.waits, go_on, turn);
}

// If it runs again after a second look, the own copy may be behind for further keys, too.
void OptimisticRun::ComputeOnLoop(const Turn& turn) {
  if (!queues() || has_read_again_ || tries_ >= kQueuesForAllAfter) return computation_->Run(seen_);
  computation_->Run(seen_, [&](size_t job, const ScriptWants::Key& key,
                               const std::string& record_key) {
    const bool has_room = KeyCountOf(jobs_[job]) < TransactionParts::kKeysMax &&
                          keys_.size() + computation_->discovered().size() < kDiscoveredTogetherMax;
    if (!has_room || contended_.Has(record_key, turn.now_ms)) return std::optional<Record>();
    std::optional<Record> own = parts_.own_copy.DecidedRecord(record_key, turn);
    if (own.has_value()) jobs_[job].needs->AddKeys({&key, 1});
    return own;
  });
  for (Computation::Discovered& each : computation_->discovered()) {
    keys_.Add(each.key, turn.topology());
    found_.push_back(std::move(each.key));
    seen_.push_back(std::move(each.record));
    is_queued_.resize(seen_.size());
    is_unchecked_ = true;
  }
  if (!decision_.empty()) split_.AddNewKeys(turn.topology());
}

void OptimisticRun::OnComputed(const Turn& turn) {
  if (computation_->has_met_long()) {
    // It would lose to every other writer, so it queues for its keys.
    for (const std::string& key : keys_.record_keys()) contended_.Note(key, turn.now_ms);
    return OnOvertaken(turn);
  }
  if (computation_->has_met_wrong_page() && tries_ < 2 * kQueuesForAllAfter)
    return OnOvertaken(turn);
  // It came with the pages of an earlier run. It will want others until it holds its keys.
  if (computation_->is_void() && is_large_ && jobs_.front().needs->is_long && decision_.empty())
    return OnOvertaken(turn);
  if (computation_->is_void()) return Discover(turn);
  if (!computation_->writes()) return ReadAgain(turn);
  written_bytes_ = 0;
  for (const Change& change : computation_->changes()) written_bytes_ += change.bytes.size();
  PlanParts(false, turn);
  is_overtaken_ = false;
  kept_.clear();
  if (split_.size() > 1) terms_.writer = parts_.events.TagParts(writer_);
  KeepWritten(turn);
}

bool OptimisticRun::AreLeased(std::span<const size_t> keys, const Turn& turn) {
  return !is_large_ && std::ranges::all_of(keys, [&](size_t key) {
    return parts_.own_copy.IsLeasedAs(keys_[key], seen_[key], computed_ms_, turn);
  });
}

void OptimisticRun::KeepWritten(const Turn& turn) {
  const auto is_written = [this](size_t key) {
    return computation_->changes()[key].what != Change::What::kNone;
  };
  asked_.clear();
  leased_.clear();
  for (size_t part = 0; part < split_.size(); ++part) {
    const std::span<const size_t> keys = split_.KeysOf(part);
    const bool is_leased = std::ranges::none_of(keys, is_written) && AreLeased(keys, turn);
    (is_leased ? leased_ : asked_).push_back(part);
  }
  KeepAsked(turn);
}

void OptimisticRun::KeepAsked(const Turn& turn) {
  const auto write = [this](size_t index, const Turn& then) {
    return split_.WriteOf(asked_[index], decision_, seen_, computation_->changes(),
                          parts_.settings.rules, then);
  };
  AskAll(asked_.size(), write, {.when_durable = !decision_.empty()}, &OptimisticRun::OnKept, turn);
}

// A job that is by itself and misses keys for the first time may find others waiting for them, so
// it goes through the queue again.
bool OptimisticRun::MayDiscover(const Job& job, const ScriptWants& wants) const {
  if (is_large_ && job.needs->is_long) return discoveries_ < kDiscoveriesOfWriterMax;
  const bool is_first_miss = jobs_.size() == 1 && tries_ == 0 && job.needs->keys.empty();
  const bool writes = computation_->has_begun_to_write();
  const bool is_only_slow = !is_large_ && job.needs->queries == nullptr;
  return wants.AreOnlyKeys() && (!is_heavy_ || (writes && is_only_slow)) && !is_first_miss &&
         discoveries_ < (writes ? kDiscoveriesOfWriterMax : kDiscoveriesMax) &&
         KeyCountOf(job) + wants.keys.size() <= TransactionParts::kKeysMax &&
         keys_.size() < kDiscoveredTogetherMax;
}

void OptimisticRun::Discover(const Turn& turn) {
  const size_t known_keys = keys_.size();
  std::vector<Job> staying;
  std::vector<std::pair<Job::Then, JobResult>> leaving;
  for (size_t i = 0; i < jobs_.size(); ++i) {
    const ScriptWants& wants = computation_->wants(i);
    if (!wants.empty() && !MayDiscover(jobs_[i], wants)) {
      leaving.emplace_back(std::move(jobs_[i].then), JobResult{Outcome::kWants, 0, wants.Encode()});
      continue;
    }
    jobs_[i].needs->AddKeys(wants.keys);
    for (const ScriptWants::Key& key : wants.keys) keys_.Add(key, turn.topology());
    found_.insert(found_.end(), wants.keys.begin(), wants.keys.end());
    staying.push_back(std::move(jobs_[i]));
  }
  jobs_ = std::move(staying);
  ExtendDeadline(&terms_.deadline_ms, turn);
  ++discoveries_;
  ++round_;
  if (jobs_.empty()) TellVerdict(false, turn);
  for (auto& [then, result] : leaving) then(std::move(result), turn);
  if (jobs_.empty()) return;
  if (decision_.empty()) return Read(known_keys, !is_heavy_, turn);
  // While it holds keys it must not wait for others, except as a part that can give way.
  const size_t known_parts = split_.size();
  split_.AddNewKeys(turn.topology());
  Hold(known_parts, turn);
}

// Nothing is to be written, so no part will check what was read.
void OptimisticRun::ReadAgain(const Turn& turn) {
  const bool is_one_moment = seen_.size() < 2 && !is_unchecked_;
  if (computation_->was_killed() || is_one_moment || !parts_.settings.rules.look_twice)
    return EndDone(turn);
  asked_.resize(seen_.size());
  std::iota(asked_.begin(), asked_.end(), 0);
  if (AreLeased(asked_, turn)) return EndDone(turn);
  seen_before_ = seen_;
  const bool is_second = std::exchange(has_read_again_, true);
  if (!decision_.empty()) return Hold(0, turn);
  is_second ? OnOvertaken(turn) : Read(0, false, turn);
}

// A part is kept; or, where it is the only one, written.
void OptimisticRun::OnKept(size_t index, JobResult&& result, const Turn& turn) {
  const size_t part = asked_[index];
  // The other parts wait for no transaction, so it hears them out to learn all contended keys.
  if (IsOvertaken(result)) {
    NoteContended(part, turn);
    is_overtaken_ = true;
    if (!queues()) return OnOvertaken(turn);
  }
  if (result.outcome != Outcome::kDone) {
    if (decision_.empty())
      return End({.outcome = result.outcome,
                  .after = after_,
                  .reply = std::move(result.reply),
                  .failure = result.failure},
                 turn);
    // Its primary may have changed. Whatever has become of the part, it is dropped with the others.
    if (result.outcome == Outcome::kUnknown && HasTime(turn)) return BeginAnew(turn);
    const Failure failure = Failure::NoQuorum(0, terms_.WriteNeed(*turn.view));
    return Refuse(split_.KeysOf(part), JobResult::Failed(failure), turn);
  }
  if (result.reply.starts_with('-')) return Refuse(split_.KeysOf(part), result, turn);
  if (result.group_time != 0)
    kept_.push_back({keys_[split_.KeysOf(part).front()], result.group_time});
  if (--open_ > 0) return;
  if (is_overtaken_) return OnOvertaken(turn);
  if (decision_.empty()) return EndDone(turn);
  // Those that are leased now are checked again when the others have been kept.
  const auto is_leased = [&](size_t each) { return AreLeased(split_.KeysOf(each), turn); };
  const auto unleased = std::stable_partition(leased_.begin(), leased_.end(), is_leased);
  if (unleased != leased_.end() && parts_.settings.rules.check_reads) {
    asked_.assign(unleased, leased_.end());
    leased_.erase(unleased, leased_.end());
    return KeepAsked(turn);
  }
  if (Drop(IsAbandoned, turn)) return;
  // However long it has waited: to run out of time now would leave the outcome unknown.
  ExtendDeadline(&terms_.deadline_ms, turn);
  may_be_decided_ = false;
  Decide(turn);
}

void OptimisticRun::Decide(const Turn& turn) {
  const auto decide = [this](size_t, const Turn& then) {
    return CommandOnRecord(then.topology(), DecideRow(), decision_, "done");
  };
  AskAll(1, decide, {.when_durable = true}, &OptimisticRun::OnDecided, turn);
}

void OptimisticRun::OnDecided(size_t, JobResult&& result, const Turn& turn) {
  const Rules& rules = parts_.settings.rules;
  if (const std::optional<std::string> stands = result.Text()) {
    if (*stands != "done" && rules.heed_decision) {
      // It takes longer than a decision may, and would again.
      const bool is_late = turn.time_ms > DecideUntilMs(SplitRecordKey(decision_)->key);
      if (!is_late || tries_ < parts_.settings.request_timeouts_max) return BeginAnew(turn);
      const Failure failure = Failure::NoQuorum(0, terms_.WriteNeed(*turn.view));
      return End(JobResult::Failed(failure), turn);
    }
    TellVerdict(true, turn);
    return is_large_ ? AwaitPrimaries(turn) : AwaitSite(turn);
  }
  const int need = terms_.WriteNeed(*turn.view);
  may_be_decided_ = may_be_decided_ || result.outcome != Outcome::kRefused;
  if (!may_be_decided_ || !rules.drop_before_asked) {
    return End(JobResult::Failed(Failure::NoQuorum(0, need)), turn);
  }
  // Its primary may have changed. To ask again does no harm: the first decision stands.
  if (result.outcome == Outcome::kUnknown && HasTime(turn)) return Decide(turn);
  // "Done" may stand there, or come to stand there: who keeps the parts finds out.
  decision_.clear();
  End(JobResult::Failed(Failure::WriteTimeout(0, need)), turn);
}

// To show a large transaction takes the primaries a while, in which DBSIZE would count a part of it
// and other commands might time out. So the client is answered after a DBSIZE, which reaches each
// primary behind the verdict. The transaction is done, whatever comes of that.
void OptimisticRun::AwaitPrimaries(const Turn& turn) {
  const std::string_view args[] = {"dbsize"};
  const Request request{.row = parts_.commands.Find(args[0]),
                        .args = args,
                        .consistency = &terms_.consistency,
                        .deadline_ms = turn.now_ms + ExtraTimeMs(PartsEffort(), turn)};
  const auto end = [self = shared_from_this()](const std::string&, const Failure&,
                                               const Turn& then) { self->AwaitSite(then); };
  parts_.keyspace.Submit(request, turn, end);
}

void OptimisticRun::AwaitSite(const Turn& turn) {
  if (kept_.empty()) return EndDone(turn);
  const auto end = [self = shared_from_this()](uint64_t after, const Turn& then) {
    self->after_ = std::max(self->after_, after);
    self->EndDone(then);
  };
  ExtendDeadline(&terms_.deadline_ms, turn);
  parts_.router.site_barrier().Await(kept_, terms_.deadline_ms, end, turn);
}

void OptimisticRun::PlanParts(bool holds, const Turn& turn) {
  if (!decision_.empty()) return;  // they are held
  split_ = TransactionParts(keys_.all(), turn.topology());
  if (since_.time == 0)
    since_ = {parts_.clock.actor(), queues() ? kSinceOfQueueing : parts_.clock.Name(turn.now_ms)};
  const auto pops = [this](const Job& each) {
    const Commands::Command* const single = each.commands->single();
    return single != nullptr && IsDecidedPop(*single->row, parts_.settings.rules);
  };
  if (holds || split_.size() > 1 || std::ranges::any_of(jobs_, pops)) {
    Effort work = PartsEffort();
    work.value_bytes = LargeValueBytes();
    decision_ = NewDecision(parts_, since_, ExtraTimeMs(work, turn), turn);
  }
}

// By name, as clients track them.
size_t OptimisticRun::CountChangedKeys() const {
  absl::flat_hash_set<std::string_view> names;
  const std::vector<Change>& changes = computation_->changes();
  for (size_t i = 0; i < changes.size(); ++i) {
    if (changes[i].what != Change::What::kNone && FlaggedDbOf(keys_[i]) < kDatabases)
      names.insert(std::string_view(keys_[i]).substr(kRecordKeyPrefixBytes));
  }
  return names.size();
}

void OptimisticRun::TellVerdict(bool done, const Turn& turn) {
  if (const uint64_t tag = std::exchange(terms_.writer, writer_); tag != writer_) {
    const uint64_t keys = done ? CountChangedKeys() : kPartsDropped;
    parts_.events.TellEndOfParts(tag, decision_.empty() ? 0 : keys, turn);
  }
  if (decision_.empty()) return;
  const Verdict verdict{std::exchange(decision_, {}), done};
  for (Peer peer : split_.NodesToTell(*turn.view)) {
    const Peer hop = turn.view->FirstHopTo(peer);
    if (peer == kSelf || !turn.view->link_up(hop)) continue;
    Message message = verdict;
    if (hop != peer) message = Relayed<Verdict>{turn.view->NumberOf(peer), verdict};
    turn.out->sends.push_back({hop, turn.loop, std::move(message)});
  }
  parts_.concluder.OnVerdict(verdict, turn);
}

// Others have got on, so the cluster works, and to wait for them is no reason to fail.
void OptimisticRun::OnOvertaken(const Turn& turn) {
  if (Drop(GivesWay, turn)) return;
  if (tries_ < Computation::kTriesMax) ExtendDeadline(&terms_.deadline_ms, turn);
  BeginAnew(turn);
}

// A name that a script has built from a counter is another's by now, and to queue for it would only
// take time. A key that is found a second time stays.
void OptimisticRun::DropFoundKeys(const Turn& turn) {
  if (found_.empty()) return;
  std::erase_if(found_, [this](const ScriptWants::Key& key) { return dropped_.contains(key); });
  for (const ScriptWants::Key& key : std::exchange(found_, {})) {
    for (Job& each : jobs_) each.needs->DropKey(key);
    dropped_.insert(key);
  }
  keys_ = GroupKeys(jobs_, turn.topology());
  seen_before_.clear();
}

bool OptimisticRun::Drop(bool (*leaves)(const Job&), const Turn& turn) {
  const auto first = std::stable_partition(jobs_.begin(), jobs_.end(), std::not_fn(leaves));
  if (first == jobs_.end()) return false;
  const std::vector<Job> gone(std::make_move_iterator(first), std::make_move_iterator(jobs_.end()));
  jobs_.erase(first, jobs_.end());
  ++round_;
  TellVerdict(false, turn);
  for (const Job& each : gone) each.then(JobResult::Failed({FailureReason::kGaveWay}), turn);
  if (jobs_.empty()) return true;
  keys_ = GroupKeys(jobs_, turn.topology());
  seen_before_.clear();
  OnOvertaken(turn);
  return true;
}

void OptimisticRun::BeginAnew(const Turn& turn) {
  TellVerdict(false, turn);
  DropFoundKeys(turn);
  discoveries_ = 0;
  if (++tries_ < (is_heavy_ ? Computation::kTriesMax : kOrdinaryTriesMax))
    return Read(0, queues(), turn);
  End(JobResult::Failed({FailureReason::kContended}), turn);
}

// Nothing has been done. The jobs that have one of these keys get the reply.
void OptimisticRun::Refuse(std::span<const size_t> keys, const JobResult& result,
                           const Turn& turn) {
  const JobResult refusal = result.AsRefusal();
  if (jobs_.size() == 1 && keys_.size() <= KeyCountOf(jobs_.front())) return End(refusal, turn);
  const auto is_spared = [&](const Job& job) {
    GroupKeys its({&job, 1}, turn.topology());
    return std::ranges::none_of(keys, [&](size_t key) { return its.Has(keys_[key]); });
  };
  const auto refused = std::stable_partition(jobs_.begin(), jobs_.end(), is_spared);
  std::vector<Job> others(std::make_move_iterator(jobs_.begin()), std::make_move_iterator(refused));
  jobs_.erase(jobs_.begin(), refused);
  End(refusal, turn);
  if (others.empty()) return;
  const auto next = std::make_shared<OptimisticRun>(parts_, contended_, std::move(others), turn);
  // The router gives a client's jobs more time if their replicas respond, and only then.
  next->terms_.deadline_ms = std::max(next->terms_.deadline_ms, turn.now_ms);
  if (next->terms_.connection == 0) ExtendDeadline(&next->terms_.deadline_ms, turn);
  next->Start(turn);
}

void OptimisticRun::EndDone(const Turn& turn) {
  ++round_;
  TellVerdict(false, turn);
  for (size_t i = 0; i < jobs_.size(); ++i) {
    JobResult result = computation_->End(i, after_, turn);
    TellNotifications(parts_.channels, computation_->events(i), turn.topology().databases(),
                      turn.loop, turn.out, parts_.events.DeliveryIn(*turn.view));
    jobs_[i].then(std::move(result), turn);
  }
}

void OptimisticRun::End(const JobResult& result, const Turn& turn) {
  ++round_;
  TellVerdict(false, turn);
  for (size_t i = 0; i < jobs_.size(); ++i) {
    if (result.outcome == Outcome::kUnknown)
      parts_.events.TellEventsOfUnknown(computation_->events(i), turn.loop, turn);
    jobs_[i].then(JobResult(result), turn);
  }
}

}  // namespace kindred
