#include "routing/key_reader.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/check.h"
#include "command/run_command.h"
#include "primary/worker_run.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "resp/errors.h"
#include "routing/hinted_read.h"
#include "routing/quorum_read.h"
#include "routing/read_repair.h"
#include "store/keys.h"

namespace kindred {

enum class Awaits : uint8_t {
  kDisk,
  kQuorum,
  kPrimary,   // the router keeps its deadline
  kReplicas,  // too few can be reached, or have the pages: it begins anew with the next tick
  kHints,
  kWorker,  // as long as that takes
};

namespace {

// Then the pages do not stay in the cache, and the primary, which holds on to them, runs the read.
constexpr uint8_t kPageLoadsMax = 32;
// A local read that finds no replica with the pages of its root begins so many times, a tick apart.
constexpr uint8_t kLocalAttemptsMax = 8;

// Whether a read of a majority needs a replica behind a broken link. The primary does not.
bool IsCutOffFromMajority(const ClusterView& view, uint32_t vnode, const Level& level) {
  const ReplicaSet& replicas = view.ReplicasOf(vnode);
  if (view.cuts().empty() || level.IsLocal() || level.Of(replicas.n()) != replicas.Majority()) {
    return false;
  }
  return !replicas.IsMajority(view.AliveOf(replicas)) && view.HasWayAround(vnode) &&
         std::ranges::any_of(replicas, [&](Peer peer) { return view.IsRelayed(peer); });
}

// The links to a node that has just joined come up in a moment.
bool AwaitsJoiner(const ClusterView& view, const ReplicaSet& replicas, uint32_t need) {
  PeerList expected;
  std::ranges::copy_if(replicas, std::back_inserter(expected),
                       [&](Peer peer) { return !view.gone(peer); });
  return view.topology().is_moving() && replicas.Suffice(expected, need);
}

// A site without a majority of all replicas goes on taking local writes, so it mends among its own
// replicas, as a local read does. Null: the key is mended among all.
const ReplicaSet* SiteToMend(const ClusterView& view, uint32_t vnode) {
  const ReplicaSet* const site = view.LocalReplicasOf(vnode);
  if (site == nullptr || view.HasToFill(vnode)) return nullptr;
  const ReplicaSet& all = view.ReplicasOf(vnode);
  return all.IsMajority(view.AliveOf(all)) ? nullptr : site;
}

// How many replicas a key is read at to mend it. A node that is being filled goes by all of its
// links; others leave a replica behind a broken link to the nodes that reach it.
uint32_t ReplicasToMend(const ClusterView& view, uint32_t vnode, const ReplicaSet& replicas) {
  PeerList read;
  std::ranges::copy_if(view.ReachableOf(replicas), std::back_inserter(read),
                       [&](Peer peer) { return view.HasToFill(vnode) || !view.IsCutOff(peer); });
  return std::max(replicas.Count(read), 1u);
}

// The primary reads a majority of all replicas, so it cannot stand in for another level.
bool SparesLongStrings(const Job& job, const ClusterView& view) {
  const CommandRow& row = *job.commands->list.front().row;
  const ReplicaSet& replicas = view.ReplicasOf(job.commands->vnode);
  const Level& level = job.consistency.read;
  return (ReadsPartOfString(row) || (row.flags & kFlagNoValue) != 0) && !level.IsLocal() &&
         job.SiteToRead(view) == nullptr && level.Of(replicas.n()) == replicas.Majority();
}

bool HasEditedString(const Record& record) {
  return std::ranges::any_of(record.versions,
                             [](const Version& each) { return each.payload.edited() != nullptr; });
}

// Another replica that has told the merged record; kSelf if there is none.
Peer OtherWithMerged(const ReadTally& tally, const ReplicaSet& replicas) {
  const std::vector<Peer> behind = tally.Agree() ? std::vector<Peer>() : tally.Behind();
  for (Peer peer : replicas) {
    if (peer != kSelf && tally.Has(peer) && std::ranges::count(behind, peer) == 0) return peer;
  }
  return kSelf;
}

}  // namespace

struct KeyReader::Reading {
  Reading(uint64_t its_id, Job&& its_job, For its_for)
      : id(its_id), job(std::move(its_job)), what_for(its_for) {}

  uint64_t question() const { return JobIds::Question(id, attempt); }
  const std::string& key() const { return job.commands->keys.front(); }
  uint32_t vnode() const { return job.commands->vnode; }
  uint8_t db() const { return DbOf(key()); }
  // Another node's quorum may lack the required replica.
  bool MayBeDelegated() const { return what_for == For::kJob && required == kSelf; }

  // A string that is being edited differs whenever it is read, and a copy of it comes too late. The
  // primary compares the replicas between two writes.
  void PrepareMending(const Record& own, const Settings& settings, const ClusterView& view) {
    has_long_string = StringBytesOf(own) > settings.fetched_string_bytes_max;
    if (HasEditedString(own) && !read->is_local() && read->tally().IsQuorum() &&
        !view.HasToFill(vnode()))
      read->set_spares_long_strings();
  }

  const uint64_t id;
  Job job;
  const For what_for;
  Awaits awaits = Awaits::kDisk;
  uint8_t attempt = 0;
  uint8_t page_runs = 0;       // that have missed pages
  bool stays_on_loop = false;  // however long it takes
  bool may_ask_primary = true;
  Peer required = kSelf;  // see QuorumRead::set_required
  std::optional<QuorumRead> read;
  uint64_t hedge_at_ms = 0;
  std::unique_ptr<HintedRead> hinted;
  uint64_t hinted_after = 0;  // sequence of this node's part in it
  // kMending.
  OnMended on_mended;
  bool is_filled = false;
  bool has_long_string = false;  // in the own copy
};

KeyReader::KeyReader(const ReadDeps& deps) : deps_(deps), readings_(deps.ids) {}
KeyReader::~KeyReader() = default;

void KeyReader::Read(Job&& job, const Turn& turn, bool may_ask_primary) {
  CHECK(job.commands->list.size() == 1);
  CHECK(job.commands->keys.size() == 1);
  Reading& reading = readings_.Add(std::move(job), For::kJob);
  reading.may_ask_primary = may_ask_primary;
  Begin(reading, turn);
}

void KeyReader::ReadWith(Peer replica, Job&& job, const Turn& turn) {
  Reading& reading = readings_.Add(std::move(job), For::kJob);
  if (!Sabotaged(deps_.settings.rules.read_compared)) reading.required = replica;
  Begin(reading, turn);
}

void KeyReader::Adopt(Job&& job, uint64_t id, const ReplicaSet& replicas, Peer replica,
                      uint64_t asked_ms, const Turn& turn) {
  Reading& reading = readings_.AddAs(id, std::move(job), For::kJob);
  reading.attempt = 1;
  reading.awaits = Awaits::kQuorum;
  reading.hedge_at_ms = asked_ms + deps_.timings.HedgeMs(replica, *turn.view);
  const uint32_t need = reading.job.consistency.read.Of(replicas.n());
  QuorumRead& read =
      reading.read.emplace(deps_, reading.key(), reading.vnode(), replicas, need, false);
  read.set_takes_leased();
  read.NoteAsked(replica, asked_ms);
}

void KeyReader::NoteLeasedAnswer(const Turn& turn) {
  // By then the lease may have run out, if nobody uses it.
  asks_one_until_ms_ = turn.now_ms + deps_.settings.lease_ms / 2;
}

void KeyReader::Confirm(const std::string& record_key, const Turn& turn) {
  const auto read = CommandOnRecord(turn.topology(), RecordRow(), record_key);
  AskPrimary(readings_.Add(OwnJob(read, turn), For::kNobody), turn);
}

void KeyReader::Mend(const std::string& record_key, OnMended then, const Turn& turn) {
  const auto read = CommandOnRecord(turn.topology(), RecordRow(), record_key);
  Reading& reading = readings_.Add(OwnJob(read, turn), For::kMending);
  reading.on_mended = std::move(then);
  Begin(reading, turn);
}

Job KeyReader::OwnJob(std::shared_ptr<const Commands> commands, const Turn& turn) const {
  return {std::move(commands), {}, turn.DeadlineMs(deps_.settings.request_timeout_ms)};
}

void KeyReader::Begin(Reading& reading, const Turn& turn) {
  const Commands& commands = *reading.job.commands;
  const Level& level = reading.job.consistency.read;
  // The members answer no question of a node that has left, but they run its clients' commands.
  if (reading.what_for == For::kJob && !level.IsLocal() && deps_.cluster.has_left()) {
    return AskPrimary(reading, turn);
  }
  ReplicaSet replicas = turn.view->ReplicasOf(commands.vnode);
  const bool mends = reading.what_for == For::kMending;
  const ReplicaSet* const site = mends && !Sabotaged(deps_.settings.rules.local_repair)
                                     ? SiteToMend(*turn.view, commands.vnode)
                                     : reading.job.SiteToRead(*turn.view);
  if (site != nullptr) {
    replicas = *site;
  } else if (reading.MayBeDelegated() && IsCutOffFromMajority(*turn.view, commands.vnode, level)) {
    return AskPrimary(reading, turn, /*delegates=*/true);
  }
  // Whatever this node has of it, even if it is no replica.
  if (level.IsLocal()) replicas = ReplicaSet(replicas.epoch(), PeerList(std::span(&kSelf, 1)));
  uint32_t need =
      mends ? ReplicasToMend(*turn.view, commands.vnode, replicas) : level.Of(replicas.n());
  if (site != nullptr && Sabotaged(deps_.settings.rules.local_reads)) need = 1;
  const bool leased =
      reading.required == kSelf &&
      deps_.own_copy.MayBeLeased(*commands.list.front().row, reading.job.consistency, turn);
  reading.awaits = Awaits::kDisk;
  reading.read.reset();
  ++reading.attempt;
  if (replicas.Votes(kSelf)) {
    Stripe& stripe = deps_.stripes.OfVnode(commands.vnode);
    std::lock_guard lock(stripe.mutex());
    CachedRecord* entry = deps_.loader.FindOrDefer(stripe, reading.key(), [&] {
      return [this, id = reading.id](const Turn& then) {
        if (Reading* loaded = readings_.Find(id)) Begin(*loaded, then);
      };
    });
    if (entry == nullptr) return;
    const bool covered = leased && deps_.own_copy.IsCovered(stripe, *entry, commands.vnode, turn);
    if (covered) need = 1;
    reading.read.emplace(deps_, reading.key(), commands.vnode, replicas, need, leased);
    if (site != nullptr) reading.read->set_local();
    if (level.IsLocal()) reading.read->set_own_only();
    if (mends) reading.PrepareMending(entry->record, deps_.settings, *turn.view);
    if (covered || !deps_.own_copy.LeavesToOthers(entry->sequence, replicas, need, turn)) {
      reading.read->AddOwn(stripe, *entry, turn);
    }
  } else {
    reading.read.emplace(deps_, reading.key(), commands.vnode, replicas, need, false);
    if (site != nullptr) reading.read->set_local();
    if (leased) reading.read->set_takes_leased();
  }
  reading.read->set_required(reading.required);
  if (SparesLongStrings(reading.job, *turn.view)) reading.read->set_spares_long_strings();
  const bool can_suffice = replicas.Suffice(turn.view->ReachableOf(replicas), need);
  if (can_suffice && reading.read->takes_leased() && AsksOne(turn)) {
    reading.awaits = Awaits::kQuorum;
    return AskMore(reading, 1, turn);
  }
  if (!can_suffice && reading.what_for == For::kJob && AwaitsJoiner(*turn.view, replicas, need)) {
    reading.awaits = Awaits::kReplicas;
    return;
  }
  if (can_suffice || site != nullptr || !AskFallbacks(reading, need, turn))
    AskQuorum(reading, need, turn);
}

void KeyReader::AskQuorum(Reading& reading, uint32_t need, const Turn& turn) {
  reading.awaits = Awaits::kQuorum;
  if (reading.read->Enough()) return OnEnough(reading, turn);
  AskMore(reading, need - std::min(need, reading.read->tally().answers()), turn);
  // While data moves it may take one more to be a majority.
  for (bool more = true; more && !reading.read->MayBeEnough();) {
    const uint32_t before = reading.read->expected();
    AskMore(reading, 1, turn);
    more = reading.read->expected() > before;
  }
  if (reading.read->MayBeEnough()) return;
  Refuse(reading, std::min(reading.read->expected(), need - 1), turn);
}

void KeyReader::AskMore(Reading& reading, uint32_t count, const Turn& turn) {
  reading.read->AskMore(count, reading.question(), turn.loop, turn);
  reading.hedge_at_ms = turn.now_ms + deps_.timings.HedgeMs(reading.read->last_asked(), *turn.view);
}

void KeyReader::OnTell(Peer from, Tell&& tell, const Turn& turn) {
  Reading* reading = readings_.Find(JobIds::OfQuestion(tell.id));
  if (reading == nullptr || tell.id != reading->question()) return;
  if (tell.withheld != 0 && reading->awaits == Awaits::kQuorum) return AskPrimary(*reading, turn);
  if (tell.items.size() != 1) return;
  if (reading->awaits != Awaits::kQuorum && reading->awaits != Awaits::kHints) return;
  const Tell::Item& item = tell.items.front();
  if (!item.same && !deps_.clock.HearRecord(item.record, turn.now_ms)) return;
  if (reading->awaits == Awaits::kHints) {
    reading->hinted->Add(from, item.record);
    return EvaluateHints(*reading, turn);
  }
  deps_.timings.NoteLatency(from, turn.now_ms - reading->read->asked_ms());
  QuorumRead& read = *reading->read;
  if (tell.is_leased && read.takes_leased()) {
    NoteLeasedAnswer(turn);
    const uint64_t flushed = deps_.flushes.flushed(reading->db());
    return Answer(*reading, DropUpTo(std::move(tell.items.front().record), flushed), 0, turn);
  }
  read.OnTell(from, std::move(tell));
  if (read.Enough()) return OnEnough(*reading, turn);
  if (read.takes_leased() && !read.MayBeEnough()) AskQuorum(*reading, read.tally().need(), turn);
}

void KeyReader::OnEnough(Reading& reading, const Turn& turn) {
  QuorumRead& read = *reading.read;
  CHECK(read.Enough());
  if (read.IsOutdated()) return Begin(reading, turn);
  ReadRepair repair(deps_, *reading.job.commands, read);
  const bool mends = reading.what_for == For::kMending;
  const bool fills = mends && turn.view->HasToFill(reading.vnode());
  if (fills && read.is_local()) return Begin(reading, turn);  // one site may lack a write
  reading.is_filled = fills && repair.HasAllThatWasTold();
  if (reading.is_filled) return End(reading, {}, turn);
  if (read.HasToBeConfirmed()) return AskPrimary(reading, turn);
  read.JoinStep(turn);
  const bool differ = !read.tally().Agree() && read.tally().IsQuorum();
  const Record record = DropUpTo(differ ? read.tally().merged() : read.tally().TakeMerged(),
                                 deps_.flushes.flushed(reading.db()));
  // A copy would show one key of a group without the others, such as a root without its pages.
  const bool splits_group = read.is_local() && read.HasMetKeptGroup();
  if (differ && !splits_group && repair.MaySpread(record)) {
    repair.Spread(record, turn);
  } else if (differ && !read.is_local()) {
    if (mends) return AskPrimary(reading, turn);
    AskPrimary(readings_.Add(OwnJob(reading.job.commands, turn), For::kNobody), turn);
  } else if (mends && !fills && !read.tally().Agree()) {
    return Refuse(reading, read.tally().answers(), turn);
  }
  if (fills) reading.is_filled = repair.Fill(record, turn);
  if (reading.what_for != For::kJob) return End(reading, {}, turn);
  Answer(reading, record, read.own_after(), turn);
}

// Pages that are only on this node's disk are loaded, and the read goes on with the same record.
// Where the node has none, or others than the record names, the primary runs the read; at
// LOCAL_QUORUM a replica of this site does. But a record that has waited may just be outdated, so
// it is read anew.
void KeyReader::Answer(Reading& reading, const Record& record, uint64_t after, const Turn& turn,
                       bool has_waited) {
  std::vector<std::string> missed, missed_before;
  while (true) {
    const uint64_t fuel_max = reading.stays_on_loop ? UINT64_MAX : deps_.settings.loop_fuel_max;
    std::optional<JobResult> result =
        deps_.own_copy.AnswerWith(*reading.job.commands, record, after,
                                  reading.id ^ deps_.clock.actor(), fuel_max, &missed, turn);
    if (!result.has_value()) return AnswerOnWorker(reading, record, after, turn);
    if (missed.empty()) return End(reading, *std::move(result), turn);
    if (missed == missed_before && has_waited) return Begin(reading, turn);
    if (missed == missed_before || ++reading.page_runs > kPageLoadsMax ||
        !turn.view->IsReplica(reading.vnode()))
      break;
    Stripe& stripe = deps_.stripes.OfVnode(reading.vnode());
    std::lock_guard lock(stripe.mutex());
    reading.awaits = Awaits::kDisk;
    const auto later = [&] {
      return [this, id = reading.id, record, after](const Turn& then) {
        if (Reading* loaded = readings_.Find(id)) Answer(*loaded, record, after, then, true);
      };
    };
    if (!deps_.loader.FindAllOrDefer(stripe, missed, later).has_value()) return;
    missed_before = missed;  // they may have come into memory just now
  }
  // A read is passed on within its site only once, as no replica there may have the pages.
  const bool stays = reading.read->is_local() && reading.job.sender == kSelf &&
                     !Sabotaged(deps_.settings.rules.local_pages);
  const Peer replica =
      stays ? OtherWithMerged(reading.read->tally(), turn.view->ReplicasOf(reading.vnode()))
            : kSelf;
  if (replica == kSelf && reading.read->is_local() && reading.attempt < kLocalAttemptsMax) {
    reading.awaits = Awaits::kReplicas;
    return;
  }
  AskPrimary(reading, turn, /*delegates=*/replica != kSelf, replica);
}

// Writers may change pages meanwhile. The primary can make them wait, but needs a majority; so a
// read that asks for less runs under the stripe's lock then.
void KeyReader::AnswerOnWorker(Reading& reading, const Record& record, uint64_t after,
                               const Turn& turn) {
  reading.awaits = Awaits::kWorker;
  const auto run = std::make_shared<LongRun>();
  run->commands = reading.job.commands;
  run->inputs = {{reading.key(), record}};
  run->view = deps_.cluster.view();
  run->call = deps_.calls.Make(0, nullptr, turn);
  run->choices.seed = reading.id ^ deps_.clock.actor();
  run->now_ms = turn.now_ms;
  const auto task = [&pages = deps_.calls.pages(), &stripe = deps_.stripes.OfVnode(reading.vnode()),
                     run] { RunOnWorker(pages, stripe, run.get()); };
  const auto end = [this, id = reading.id, run, after](const Turn& then) {
    Reading& ran = readings_.At(id);
    if (run->missed.empty())
      return End(ran, {Outcome::kDone, after, std::move(run->reply), run->lookups}, then);
    const Level& level = ran.job.consistency.read;
    const uint32_t replicas = then.view->replicas();
    ran.stays_on_loop =
        level.IsLocal() || ran.read->is_local() || level.Of(replicas) <= replicas / 2;
    ran.stays_on_loop ? Begin(ran, then) : AskPrimary(ran, then);
  };
  deps_.waits.UntilComputed(task, end, turn);
}

void KeyReader::AskPrimary(Reading& reading, const Turn& turn, bool delegates, Peer site_replica) {
  if (!reading.may_ask_primary) return Refuse(reading, 0, turn);
  reading.awaits = Awaits::kPrimary;
  const auto on_confirmed = [this, id = reading.id](JobResult&& result, const Turn& then) {
    if (result.outcome == Outcome::kNotHere) return Begin(readings_.At(id), then);
    End(readings_.At(id), std::move(result), then);
  };
  std::shared_ptr<const Commands> commands = reading.job.commands;
  // Mending has no use for the reply.
  if (reading.has_long_string)
    commands = CommandOnRecord(turn.topology(), RecordRow(), reading.key(), kOutlineWord);
  deps_.router.Send(
      reading.job.Part(std::move(commands), on_confirmed),
      {.writes = false, .confirm = true, .delegates = delegates, .site_replica = site_replica},
      turn);
}

bool KeyReader::AskFallbacks(Reading& reading, uint32_t need, const Turn& turn) {
  const Settings& settings = deps_.settings;
  const ReplicaSet& replicas = turn.view->ReplicasOf(reading.vnode());
  if (settings.hint_bytes_max == 0 || !reading.job.consistency.MayReadSloppily(replicas.n()) ||
      reading.what_for != For::kJob || need > replicas.Majority()) {
    return false;
  }
  const FallbackNodes with = FallbackNodes::Of(*turn.view, reading.vnode(), false, settings.rules);
  if (with.size() < need) return false;
  reading.awaits = with.is_lasting ? Awaits::kHints : Awaits::kReplicas;
  if (!with.is_lasting) return true;
  reading.hinted = std::make_unique<HintedRead>(with, need, turn.now_ms + settings.hedge_ms_max);
  Ask ask;
  ask.id = reading.question();
  ask.hints = true;
  ask.of_epoch = turn.view->dealt_epoch();
  ask.items.push_back({reading.key(), {}});
  for (Peer peer : reading.hinted->asked()) {
    if (peer != kSelf) turn.out->sends.push_back({peer, turn.loop, ask});
  }
  if (reading.hinted->asked().Has(kSelf)) {
    const Hints::Told own = deps_.hints.Of(reading.key());
    const bool has_record = reading.read->tally().Has(kSelf);
    reading.hinted_after = std::max(own.after, has_record ? reading.read->own_after() : 0);
    reading.hinted->Add(
        kSelf, has_record ? Merge(own.record, reading.read->tally().merged()) : own.record);
  }
  EvaluateHints(reading, turn);
  return true;
}

void KeyReader::EvaluateHints(Reading& reading, const Turn& turn) {
  if (!reading.hinted->Enough(turn.now_ms)) return;
  if (!reading.hinted->is_known()) return Refuse(reading, 0, turn);
  const Record record = DropUpTo(reading.hinted->merged(), deps_.flushes.flushed(reading.db()));
  Answer(reading, record, reading.hinted_after, turn);
}

void KeyReader::OnLinkDown(Peer peer, const Turn& turn) {
  std::vector<uint64_t> asked;
  for (const auto& [id, reading] : readings_) {
    if (reading->awaits == Awaits::kQuorum && reading->read->IsWaitingFor(peer)) {
      asked.push_back(id);
    }
  }
  for (uint64_t id : asked) {
    if (Reading* reading = readings_.Find(id)) Begin(*reading, turn);
  }
}

void KeyReader::OnTick(const Turn& turn) {
  std::vector<uint64_t> ids;
  readings_.ForNextSlice([&ids](uint64_t id, const Reading& reading) {
    if (reading.awaits != Awaits::kPrimary) ids.push_back(id);
  });
  for (uint64_t id : ids) {
    if (Reading* reading = readings_.Find(id)) Tick(*reading, turn);
  }
}

void KeyReader::Tick(Reading& reading, const Turn& turn) {
  if (reading.awaits == Awaits::kWorker) return;
  const RequestTimeouts& timeouts = deps_.router.timeouts();
  const bool is_late = timeouts.IsOver(reading.job.deadline_ms, turn);
  if (is_late ? !timeouts.Renew(reading.job, /*writes=*/false, turn)
              : timeouts.IsToEnd(reading.job, /*writes=*/false, turn)) {
    return Refuse(reading, reading.read.has_value() ? reading.read->tally().answers() : 0, turn);
  }
  if (reading.awaits == Awaits::kHints) return EvaluateHints(reading, turn);
  if (reading.awaits == Awaits::kReplicas) return Begin(reading, turn);
  if (reading.awaits != Awaits::kQuorum) return;
  const QuorumRead& read = *reading.read;
  const bool has_left = reading.what_for == For::kJob && deps_.cluster.has_left();
  const bool is_cut_off =
      reading.MayBeDelegated() && !read.is_local() &&
      IsCutOffFromMajority(*turn.view, reading.vnode(), reading.job.consistency.read);
  if (read.epoch() != turn.view->dealt_epoch() || has_left || is_cut_off || is_late)
    return Begin(reading, turn);
  if (turn.now_ms < reading.hedge_at_ms) return;
  const uint32_t expected = read.expected();
  AskMore(reading, 1, turn);
  // A joining node may not have known the new topology when it was asked. Asking again discards the
  // earlier replies, so the delay grows each time.
  const uint64_t again_ms = read.asked_ms() + AskAgainMs(reading.attempt, *turn.view);
  const bool is_to_ask_again =
      turn.view->topology().is_moving() && read.expected() == expected && turn.now_ms >= again_ms;
  if (is_to_ask_again) Begin(reading, turn);
}

void KeyReader::Refuse(Reading& reading, uint32_t got, const Turn& turn) {
  const Failure failure =
      Failure::ReadTimeout(static_cast<int>(got), reading.job.ReadNeed(*turn.view));
  End(reading, JobResult::Failed(failure), turn);
}

void KeyReader::End(Reading& reading, JobResult&& result, const Turn& turn) {
  const auto ended = readings_.Take(reading.id);
  if (reading.what_for == For::kJob) return reading.job.then(std::move(result), turn);
  if (reading.what_for != For::kMending) return;
  reading.on_mended(reading.key(), {result.outcome == Outcome::kDone, reading.is_filled}, turn);
}

}  // namespace kindred
