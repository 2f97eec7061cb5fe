// When a primary asks others for its base (primary/base_records.h), and what it does about the
// undecided groups that it meets there.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "primary/conclusion.h"
#include "primary/primary.h"

namespace kindred {
namespace {

// A question about many keys gets more time: a replica may have to read them from its disk.
constexpr uint64_t kAskedKeysPerMs = 20;

}  // namespace

bool Primary::IsFresh(const BaseRecords& base, uint32_t vnode) const {
  const uint64_t since = grants_.SinceOf(vnode);
  return since != 0 && (grants_.IsFresh(vnode) || base.AreFresh(since));
}

// The first touch of a key under an unbroken grant reads a quorum; from then on our own record is
// known to be fresh.
void Primary::NeedBase(Work& work, const Turn& turn) {
  // A share of an aborted transaction would only hold up the next attempt.
  Operation& first = *work.batch.front();
  const std::string& decision = first.job.commands->decision;
  if (!decision.empty() && !parts_.decisions.Find(decision).value_or(true)) {
    if (!first.answered) replier_.AnswerNoQuorum(first, Outcome::kUnknown, 0, turn);
    return End(work);
  }
  const bool alone = work.replicas.size() == 1;
  const bool fresh = IsFresh(work.base, work.vnode);
  work.base.ForgetOthers();
  work.has_asked = alone;
  if (AwaitsConclusion(work, turn)) return;
  const bool asks = !alone && !fresh && !Sabotaged(parts_.settings.rules.quorum_base);
  asks ? AskOthers(work, State::kBase, turn) : Compute(work, alone, turn);
}

void Primary::DoubtBase(Work& work) {
  work.base.MarkDoubtful();
  grants_.Doubt(work.vnode);
}

// A majority's records are enough; but where a read has found that replicas differ, all who can be
// reached are asked first, because the one that differs may be the one that the majority leaves
// out.
void Primary::AskOthers(Work& work, State state, const Turn& turn) {
  CHECK(state == State::kBase || state == State::kCheck);
  BeginRound(work, state, turn);
  const PeerList reachable = turn.view->ReachableOf(work.replicas);
  const bool confirms = std::any_of(work.batch.begin(), work.batch.end(),
                                    [](const auto& operation) { return operation->confirm; });
  const uint32_t need = confirms && work.asked_again == 0
                            ? std::max(work.replicas.Majority(), work.replicas.Count(reachable))
                            : work.replicas.Majority();
  work.asked_since = grants_.SinceOf(work.vnode);
  work.base.BeginAsking(work.replicas, need);
  AskSilent(work, turn);
}

void Primary::AskSilent(const Work& work, const Turn& turn) {
  Ask ask;
  ask.id = work.round;
  if (!work.batch.front()->is_local) ask.primary = parts_.clock.actor();
  ask.of_epoch = work.replicas.epoch();
  work.base.FillQuestion(&ask);
  for (Peer peer : turn.view->ReachableOf(work.replicas)) {
    if (peer != kSelf && work.replicas.Votes(peer) && !work.base.HasTold(peer))
      turn.out->sends.push_back({peer, parts_.stripes.LaneOf(index_), ask});
  }
}

// Only if the question is still the same: an answer must never be credited to a newer one.
bool Primary::MayKeepRound(const Work& work, const Turn& turn) const {
  if (work.round == 0 || Sabotaged(parts_.settings.rules.keep_base_tally) ||
      !work.base.IsAsking(work.replicas.Majority()))
    return false;
  const ReplicaSet& replicas = turn.view->ReplicasOf(work.vnode);
  if (work.batch.front()->is_local) {
    return work.replicas.epoch() == replicas.epoch() &&
           work.replicas.IsMajority(turn.view->AliveOf(work.replicas));
  }
  const bool is_needed = work.state == State::kCheck || !IsFresh(work.base, work.vnode);
  return is_needed && work.replicas.IsSameAs(replicas) && grants_.Has(work.vnode, turn) &&
         grants_.SinceOf(work.vnode) == work.asked_since;
}

// With patience: an answer may hold large records, which each question brings once more.
void Primary::TickQuestion(Work& work, uint64_t over_ms, const Turn& turn) {
  const uint64_t ask_at_ms = work.round_ms + AskAgainMs(work.asked_again, *turn.view) +
                             work.base.size() * (work.asked_again + 1) / kAskedKeysPerMs;
  LookAt(work, ask_at_ms);
  if (over_ms < ask_at_ms) return;
  ++work.asked_again;
  if (MayKeepRound(work, turn)) {
    work.round_ms = turn.now_ms;
    return AskSilent(work, turn);
  }
  EndRound(work);
  if (work.batch.front()->is_local) return StartLocal(work, turn);
  if (!grants_.Has(work.vnode, turn)) return NeedGrant(work, turn);  // without it no word counts
  work.state == State::kBase ? NeedBase(work, turn) : AskOthers(work, State::kCheck, turn);
}

void Primary::OnTell(Peer from, Tell tell, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  Work* work = WorkOf(tell.id, State::kBase);
  if (work == nullptr) work = WorkOf(tell.id, State::kCheck);
  if (work == nullptr) return;
  for (const Tell::Item& item : tell.items) {
    if (!item.same && !parts_.clock.HearRecord(item.record, turn.now_ms)) return;
  }
  if (!work->base.OnTell(from, std::move(tell))) return;
  EndRound(*work);
  work->has_asked = true;
  if (work->batch.front()->is_local) {
    WriteLocal(*work, turn);
  } else if (!AwaitsConclusion(*work, turn)) {
    const bool is_fresh = work->state == State::kBase && grants_.Has(work->vnode, turn);
    if (is_fresh) work->base.MarkFresh(grants_.SinceOf(work->vnode));
    Compute(*work, !work->base.AnyDiffers(), turn);
  }
  Drain(turn);
}

// Whether one of the keys is written by a group of which nobody knows whether it is decided: one
// that is kept here, or that others told of in the last round. Then nothing is done before all keys
// of that group have been written as one, with the group or without it. A primary meets each group
// that may be decided, since it asks a majority before it touches a key. What was told is not
// remembered here, so whatever comes to a key before the conclusion has to ask again. If this is a
// conclusion, a larger one takes its place.
bool Primary::AwaitsConclusion(Work& work, const Turn& turn) {
  if (Sabotaged(parts_.settings.rules.conclude_groups)) return false;
  std::vector<UndecidedGroup> groups = work.batch.front()->concludes;
  const size_t known = groups.size();
  work.lacks_group = false;
  for (const BaseRecords::MetGroup& met : work.base.TakeUndecided()) {
    if (HasGroup(groups, *met.group)) continue;
    UndecidedGroup whole = fetcher_.WholeOf(met.group, met.kept_by, turn);
    work.lacks_group = work.lacks_group || whole == nullptr;
    if (whole != nullptr) groups.push_back(std::move(whole));
  }
  if (groups.size() == known && !work.lacks_group) return false;
  DoubtBase(work);
  EndRound(work);
  if (work.lacks_group) {
    // It is as if the answers had been lost.
    work.state = State::kBase;
    lacking_group_.insert(work.number);
    work.round_ms = turn.now_ms;
    LookAt(work, turn.now_ms);
    return true;
  }
  work.state = State::kAwaitsConclusion;
  awaiting_conclusion_.insert(work.number);
  work.awaited_decisions.clear();
  for (const UndecidedGroup& group : groups) work.awaited_decisions.push_back(group->decision);
  turn.out->conclusions.push_back({std::move(groups)});
  if (known > 0) End(work);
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
  for (const uint64_t number : std::exchange(lacking_group_, {})) {
    const auto work = works_.find(number);
    if (work != works_.end() && work->second->state == State::kBase && work->second->lacks_group)
      NeedGrant(*work->second, turn);
  }
  Drain(turn);
}

// Each work that has met a group has asked for its conclusion. One will do: the time of the others
// is over. Whoever still meets the group asks again.
void Primary::OnConcluded(const Work& work) {
  CHECK(work.write->decided());
  const auto is_concluded = [&](const UndecidedGroup& group) {
    return IsConcluded(*group, work.write->message().concluded);
  };
  for (CachedRecord* entry : work.base.entries()) {
    queues_.ForWaiting(entry, [&](Operation& other) {
      if (!other.concludes.empty() && std::ranges::all_of(other.concludes, is_concluded))
        other.deadline_ms = 0;
    });
  }
}

// A work that waits has keys that only Conclude takes from it.
bool Primary::IsConcluding(const std::vector<UndecidedGroup>& groups) const {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  const auto has_them = [&](const std::weak_ptr<const Operation>& each) {
    const auto other = each.lock();
    return other != nullptr && !other->answered && HasGroups(other->concludes, groups);
  };
  return awaiting_conclusion_.empty() && std::ranges::any_of(conclusions_, has_them);
}

// What waits for a conclusion goes back to the front of its queues, and the conclusion before it.
// So does what has yet to meet a large group: each such work would queue another conclusion.
void Primary::Conclude(const OperationPtr& operation, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  CHECK(!operation->concludes.empty());
  grants_.Doubt(operation->job.commands->vnode);
  std::erase_if(conclusions_, [](const auto& each) { return each.expired(); });
  conclusions_.push_back(operation);
  const bool is_large = std::ranges::any_of(operation->concludes,
                                            [](const auto& group) { return IsLargeGroup(*group); });
  for (Work* work : HoldersOf(operation->entries)) {
    const Operation& first = *work->batch.front();
    const bool seeks_base = (work->state == State::kGrant || work->state == State::kBase) &&
                            first.is_guarded && first.concludes.empty();
    if (work->state == State::kAwaitsConclusion || (is_large && seeks_base)) Requeue(*work);
  }
  queues_.AddFirst(operation);
  Drain(turn);
}

}  // namespace kindred
