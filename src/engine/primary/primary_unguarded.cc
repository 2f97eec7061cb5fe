// When a primary writes unguarded (primary/unguarded_write.h), and what has to come before.
#include <memory>

#include "base/check.h"
#include "primary/primary.h"

namespace kindred {

void Primary::StartUnguarded(Work& work, const Turn& turn) {
  Operation& operation = *work.batch.front();
  const Record& own = operation.entries.front()->record;
  const Context& seen = operation.job.consistency.context.has_value()
                            ? *operation.job.consistency.context
                            : own.context;
  if (!HearsContext(work, own, seen, turn)) return;
  const PeerList reachable = turn.view->ReachableOf(work.replicas);
  if (!work.replicas.SufficeToKeep(reachable, operation.need)) return LetStandIn(work, turn);
  if (!work.replicas.Has(kSelf)) return PassOn(work, turn);
  const bool unknown = unknown_.contains(work.key());
  if (!unknown && !UnguardedWrite::LeavesUndecided(parts_, own, seen))
    return WriteUnguarded(work, true, turn);
  // What would come along, or be covered unseen, is not decided yet.
  work.confirming = work.replicas.IsMajority(reachable);
  if (work.confirming) return NeedGrant(work, turn);
  operation.need == 1 ? WriteUnguarded(work, false, turn)
                      : EndWithoutQuorum(work, Outcome::kRefused, turn);
}

bool Primary::HearsContext(Work& work, const Record& base, const Context& seen, const Turn& turn) {
  if (parts_.clock.Hear(seen, turn.now_ms) && parts_.clock.HearRecord(base, turn.now_ms))
    return true;
  replier_.Reject(*work.batch.front(),
                  "ERR the context names a time that is too far ahead; nothing was done", turn);
  End(work);
  return false;
}

void Primary::LetStandIn(Work& work, const Turn& turn) {
  const StandIns with = StandIns::Of(*turn.view, work.vnode, true, parts_.settings.rules);
  // Links come up in a moment if a node has just joined, or this one has just started.
  const bool waits =
      (turn.view->topology().is_moving() || parts_.cluster.stands_down()) && !with.is_lasting;
  if (!waits && !UnguardedWrite::MayUseStandIns(parts_, *work.batch.front(), work.replicas, with))
    return EndWithoutQuorum(work, Outcome::kRefused, turn);
  if (with.is_lasting) {
    BeginUnguarded(work, turn)
        .SendWithStandIns(with, unknown_.contains(work.key()), stand_in_actors_, turn);
    return EvaluateUnguarded(work, turn);
  }
  AwaitReplicas(work, turn);
}

UnguardedWrite& Primary::BeginUnguarded(Work& work, const Turn& turn) {
  work.confirming = false;
  BeginRound(work, State::kUnguarded, turn);
  const ReplicaSet& all =
      work.batch.front()->is_local ? turn.view->ReplicasOf(work.vnode) : work.replicas;
  work.unguarded = std::make_unique<UnguardedWrite>(stripe_, parts_, replier_, work.batch.front(),
                                                    all, work.round);
  return *work.unguarded;
}

void Primary::WriteUnguarded(Work& work, bool spread, const Turn& turn) {
  if (AwaitsFlush(work, turn)) return;
  BeginUnguarded(work, turn).Send(spread, turn);
  EvaluateUnguarded(work, turn);
}

void Primary::OnUnguardedAnswer(Peer from, uint64_t round, bool is_taken, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  const Changes::Place place = parts_.changes.Find(round);
  if (is_taken) {
    parts_.changes.OnAck(from, place, {&AckFrame::kTaken, 1});
  } else {
    parts_.changes.OnNack(from, place);
  }
  if (Work* work = WorkOf(round, State::kUnguarded)) {
    is_taken ? work->unguarded->OnAck(from) : work->unguarded->OnNack(from);
    EvaluateUnguarded(*work, turn);
  }
  Drain(turn);
}

void Primary::EvaluateUnguarded(Work& work, const Turn& turn) {
  if (work.unguarded->needs_guard()) {
    if (work.batch.front()->is_local) return PassToAllSites(work, turn);
    EndRound(work);
    work.batch.front()->is_guarded = work.batch.front()->job.consistency.strict = true;
    return Start(work, turn);
  }
  work.unguarded->Evaluate(turn);
  if (!work.answered()) return LookAt(work, turn.now_ms);
  TimeReplicated(work.sent_us, turn);
  End(work);
}

}  // namespace kindred
