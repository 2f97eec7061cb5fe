// How a primary reads its base from a majority (proposer/base_records.h), and recovers the
// undecided groups that it finds.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "primary/primary.h"
#include "proposer/conclusion.h"

namespace kindred {
namespace {

// A read of many keys gets more time: a replica may have to load them from its disk.
constexpr uint64_t kAskedKeysPerMs = 20;

}  // namespace

// The first touch of a key under an unbroken grant reads a quorum; from then on our own record is
// known to be fresh.
void Primary::NeedBase(OperationBatch& batch, const Turn& turn) {
  // A share of an aborted transaction would only hold up the next attempt.
  Operation& first = *batch.operations.front();
  const std::string& decision = first.job.commands->decision;
  if (!decision.empty() && !deps_.decisions.Find(decision).value_or(true)) {
    if (!first.answered) replier_.AnswerNoQuorum(first, Outcome::kUnknown, 0, turn);
    return tracker_.End(batch);
  }
  const bool alone = batch.replicas.size() == 1;
  const bool fresh = grants_.IsFresh(batch.base, batch.vnode);
  batch.base.ForgetOthers();
  batch.has_asked = alone;
  if (AwaitsConclusion(batch, turn)) return;
  const bool asks = !alone && !fresh && !Sabotaged(deps_.settings.rules.quorum_base);
  asks ? AskOthers(batch, State::kBase, turn) : Compute(batch, alone, turn);
}

// A majority's records are enough; but where a read has found that replicas differ, all who can be
// reached are asked first, because the one that differs may be the one that the majority leaves
// out.
void Primary::AskOthers(OperationBatch& batch, State state, const Turn& turn) {
  CHECK(state == State::kBase || state == State::kCheck);
  tracker_.BeginRound(batch, state, turn);
  tracker_.ScheduleTick(batch, turn.now_ms + AskAgainMs(batch.asked_again, *turn.view));
  const PeerList reachable = turn.view->ReachableOf(batch.replicas);
  const bool confirms = std::any_of(batch.operations.begin(), batch.operations.end(),
                                    [](const auto& operation) { return operation->confirm; });
  const uint32_t need = confirms && batch.asked_again == 0
                            ? std::max(batch.replicas.Majority(), batch.replicas.Count(reachable))
                            : batch.replicas.Majority();
  batch.asked_since = grants_.SinceOf(batch.vnode);
  batch.base.BeginAsking(batch.replicas, need);
  AskSilent(batch, turn);
}

Ask Primary::QuestionOf(const OperationBatch& batch) const {
  Ask ask;
  ask.id = batch.round;
  if (!batch.operations.front()->is_local) ask.primary = deps_.clock.actor();
  ask.of_epoch = batch.replicas.epoch();
  batch.base.FillQuestion(&ask);
  return ask;
}

// Checks and local writes ask for the same key again and again, and mostly end without the replica
// that is behind. It would answer each of them with its whole record, long after they have ended.
// So large records are withheld at first.
void Primary::AskSilent(const OperationBatch& batch, const Turn& turn) {
  Ask ask = QuestionOf(batch);
  const bool recurs = batch.state == State::kCheck || batch.operations.front()->is_local;
  if (recurs) ask.string_bytes_max = deps_.settings.fetched_string_bytes_max;
  for (Peer peer : turn.view->ReachableOf(batch.replicas)) {
    if (peer != kSelf && batch.replicas.Votes(peer) && !batch.base.HasTold(peer))
      turn.out->sends.push_back({peer, deps_.stripes.LaneOf(index_), ask});
  }
}

bool Primary::AskForWithheld(OperationBatch& batch, const PeerList& awaited, const Turn& turn) {
  const PeerList needed = batch.base.TakeNeeded(batch.replicas, awaited);
  if (needed.empty()) return false;
  for (Peer peer : needed)
    turn.out->sends.push_back({peer, deps_.stripes.LaneOf(index_), QuestionOf(batch)});
  batch.round_ms = turn.now_ms;
  return true;
}

// Only if the request is unchanged: a reply must never count for a newer request.
bool Primary::MayKeepRound(const OperationBatch& batch, const Turn& turn) const {
  if (batch.round == 0 || Sabotaged(deps_.settings.rules.keep_base_tally) ||
      !batch.base.IsAsking(batch.replicas.Majority()))
    return false;
  const ReplicaSet& replicas = turn.view->ReplicasOf(batch.vnode);
  if (batch.operations.front()->is_local) {
    return batch.replicas.epoch() == replicas.epoch() &&
           batch.replicas.IsMajority(turn.view->AliveOf(batch.replicas));
  }
  const bool is_needed = batch.state == State::kCheck || !grants_.IsFresh(batch.base, batch.vnode);
  return is_needed && batch.replicas.IsSameAs(replicas) && grants_.Has(batch.vnode, turn) &&
         grants_.SinceOf(batch.vnode) == batch.asked_since;
}

// Repeats the read with backoff, because each reply may carry large records.
void Primary::TickQuestion(OperationBatch& batch, uint64_t over_ms, const Turn& turn) {
  const uint64_t ask_at_ms = batch.round_ms + AskAgainMs(batch.asked_again, *turn.view) +
                             batch.base.size() * (batch.asked_again + 1) / kAskedKeysPerMs;
  tracker_.ScheduleTick(batch, ask_at_ms);
  // An extension of timeouts is no reason to wait for the silent replicas, if others can reply.
  if (batch.round != 0 && turn.now_ms >= ask_at_ms && AskForWithheld(batch, {}, turn)) return;
  if (over_ms < ask_at_ms) return;
  ++batch.asked_again;
  if (MayKeepRound(batch, turn)) {
    batch.round_ms = turn.now_ms;
    return AskSilent(batch, turn);
  }
  tracker_.EndRound(batch);
  if (batch.operations.front()->is_local) return StartLocal(batch, turn);
  if (!grants_.Has(batch.vnode, turn))
    return NeedGrant(batch, turn);  // replies count only under a grant
  batch.state == State::kBase ? NeedBase(batch, turn) : AskOthers(batch, State::kCheck, turn);
}

void Primary::OnTell(Peer from, Tell tell, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  OperationBatch* batch = tracker_.OfRound(tell.id, State::kBase);
  if (batch == nullptr) batch = tracker_.OfRound(tell.id, State::kCheck);
  if (batch == nullptr) return;
  if (tell.withheld != 0) {
    batch->base.OnWithheld(from, batch->replicas);
    AskForWithheld(*batch, turn.view->AliveOf(batch->replicas), turn);
    return;
  }
  for (const Tell::Item& item : tell.items) {
    if (!item.same && !deps_.clock.HearRecord(item.record, turn.now_ms)) return;
  }
  if (!batch->base.OnTell(from, std::move(tell))) return;
  tracker_.EndRound(*batch);
  batch->has_asked = true;
  if (batch->operations.front()->is_local) {
    WriteLocal(*batch, turn);
  } else if (!AwaitsConclusion(*batch, turn)) {
    const bool is_fresh = batch->state == State::kBase && grants_.Has(batch->vnode, turn);
    if (is_fresh) batch->base.MarkFresh(grants_.SinceOf(batch->vnode));
    Compute(*batch, !batch->base.AnyDiffers(), turn);
  }
  Drain(turn);
}

// Whether one of the keys has an undecided group, here or in the last round's replies. The batch
// then waits until the group has been committed or dropped whole (invariant 10). The base read
// finds every group that may be committed, because majorities intersect. Reported groups are not
// stored here, so the keys stop being fresh. If this batch is itself a recovery, one that includes
// the new groups replaces it.
bool Primary::AwaitsConclusion(OperationBatch& batch, const Turn& turn) {
  if (Sabotaged(deps_.settings.rules.conclude_groups)) return false;
  std::vector<UndecidedGroup> groups = batch.operations.front()->concludes;
  const size_t known = groups.size();
  batch.lacks_group = false;
  for (const BaseRecords::MetGroup& met : batch.base.TakeUndecided()) {
    if (HasGroup(groups, *met.group)) continue;
    UndecidedGroup whole = fetcher_.WholeOf(met.group, met.kept_by, turn);
    batch.lacks_group = batch.lacks_group || whole == nullptr;
    if (whole != nullptr) groups.push_back(std::move(whole));
  }
  if (groups.size() == known && !batch.lacks_group) return false;
  batch.DoubtBase(grants_);
  tracker_.EndRound(batch);
  if (batch.lacks_group) {
    // It is as if the answers had been lost.
    batch.state = State::kBase;
    tracker_.AwaitGroup(batch);
    batch.round_ms = turn.now_ms;
    tracker_.ScheduleTick(batch, turn.now_ms);
    return true;
  }
  batch.state = State::kAwaitsConclusion;
  tracker_.AwaitConclusion(batch);
  batch.awaited_decisions.clear();
  for (const UndecidedGroup& group : groups) batch.awaited_decisions.push_back(group->decision);
  turn.out->conclusions.push_back({std::move(groups)});
  if (known > 0) tracker_.End(batch);
  return true;
}

// Those that have to be fetched are concluded when they arrive.
void Primary::ConcludeTold(const std::vector<Guarded>& told, Peer from, const Turn& turn) {
  std::vector<UndecidedGroup> groups;
  for (const Guarded& each : told) {
    UndecidedGroup whole = fetcher_.WholeOf(std::make_shared<const Guarded>(each), from, turn);
    if (whole != nullptr) groups.push_back(std::move(whole));
  }
  if (!groups.empty()) turn.out->conclusions.push_back({std::move(groups)});
}

void Primary::OnGroupTell(GroupTell tell, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  if (UndecidedGroup group = fetcher_.OnTell(std::move(tell), turn))
    turn.out->conclusions.push_back({{std::move(group)}});
  for (const uint64_t number : tracker_.TakeAwaitingGroup()) {
    OperationBatch* const batch = locks_.Find(number);
    if (batch != nullptr && batch->state == State::kBase && batch->lacks_group)
      NeedGrant(*batch, turn);
  }
  Drain(turn);
}

// Each batch that found the group has requested its recovery. One is enough, so the others expire.
// A batch that still finds the group requests it again.
void Primary::OnConcluded(const OperationBatch& batch) {
  CHECK(batch.write->decided());
  const auto is_concluded = [&](const UndecidedGroup& group) {
    return IsConcluded(*group, batch.write->message().concluded);
  };
  for (CachedRecord* entry : batch.base.entries()) {
    locks_.ForWaiting(entry, [&](Operation& other) {
      if (!other.concludes.empty() && std::ranges::all_of(other.concludes, is_concluded))
        other.deadline_ms = 0;
    });
  }
}

// False while a batch awaits a recovery, because only Conclude releases that batch's keys.
bool Primary::IsConcluding(const std::vector<UndecidedGroup>& groups) const {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  const auto has_them = [&](const std::weak_ptr<const Operation>& each) {
    const auto other = each.lock();
    return other != nullptr && !other->answered && HasGroups(other->concludes, groups);
  };
  return tracker_.awaiting_conclusion().empty() && std::ranges::any_of(conclusions_, has_them);
}

// Batches that await a recovery return to the front of their queues, and the recovery goes before
// them. So do batches that are about to find a large group, or each would queue another recovery.
void Primary::Conclude(const OperationPtr& operation, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  CHECK(!operation->concludes.empty());
  grants_.Doubt(operation->job.commands->vnode);
  std::erase_if(conclusions_, [](const auto& each) { return each.expired(); });
  conclusions_.push_back(operation);
  const bool is_large = std::ranges::any_of(operation->concludes,
                                            [](const auto& group) { return IsLargeGroup(*group); });
  for (OperationBatch* batch : locks_.HoldersOf(operation->entries)) {
    const Operation& first = *batch->operations.front();
    const bool seeks_base = (batch->state == State::kGrant || batch->state == State::kBase) &&
                            first.is_guarded && first.concludes.empty();
    if (batch->state == State::kAwaitsConclusion || (is_large && seeks_base)) Requeue(*batch);
  }
  locks_.EnqueueFirst(operation);
  Drain(turn);
}

}  // namespace kindred
