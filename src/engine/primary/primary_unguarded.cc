// When a primary writes unguarded (primary/unguarded_write.h), and what has to come before.
#include <memory>

#include "base/check.h"
#include "primary/primary.h"

namespace kindred {

void Primary::StartUnguarded(OperationBatch& batch, const Turn& turn) {
  Operation& operation = *batch.operations.front();
  const Record& own = operation.entries.front()->record;
  const Context& seen = operation.job.consistency.context.has_value()
                            ? *operation.job.consistency.context
                            : own.context;
  if (!HearsContext(batch, own, seen, turn)) return;
  const PeerList reachable = turn.view->ReachableOf(batch.replicas);
  if (!batch.replicas.SufficeToKeep(reachable, operation.need)) return TrySloppyQuorum(batch, turn);
  if (!batch.replicas.Has(kSelf)) return PassOn(batch, turn);
  const bool unknown = unknown_.contains(batch.key());
  if (!unknown && !UnguardedWrite::LeavesUndecided(deps_, own, seen))
    return WriteUnguarded(batch, true, turn);
  // The write would copy an uncommitted version, or its dot would cover one that only other
  // replicas have. So the key is confirmed first.
  batch.confirming = batch.replicas.IsMajority(reachable);
  if (batch.confirming) return NeedGrant(batch, turn);
  operation.need == 1 ? WriteUnguarded(batch, false, turn)
                      : tracker_.EndWithoutQuorum(batch, Outcome::kRefused, turn);
}

bool Primary::HearsContext(OperationBatch& batch, const Record& base, const Context& seen,
                           const Turn& turn) {
  if (deps_.clock.Hear(seen, turn.now_ms) && deps_.clock.HearRecord(base, turn.now_ms)) return true;
  replier_.Reject(*batch.operations.front(),
                  "ERR the context names a time that is too far ahead; nothing was done", turn);
  tracker_.End(batch);
  return false;
}

void Primary::TrySloppyQuorum(OperationBatch& batch, const Turn& turn) {
  const FallbackNodes with = FallbackNodes::Of(*turn.view, batch.vnode, true, deps_.settings.rules);
  // Links come up in a moment if a node has just joined, or this one has just started.
  const bool waits =
      (turn.view->topology().is_moving() || deps_.cluster.stands_down()) && !with.is_lasting;
  if (!waits &&
      !UnguardedWrite::MayUseFallbacks(deps_, *batch.operations.front(), batch.replicas, with))
    return tracker_.EndWithoutQuorum(batch, Outcome::kRefused, turn);
  if (with.is_lasting) {
    BeginUnguarded(batch, turn)
        .SendWithFallbacks(with, unknown_.contains(batch.key()), fallback_actors_, turn);
    return EvaluateUnguarded(batch, turn);
  }
  AwaitReplicas(batch, turn);
}

UnguardedWrite& Primary::BeginUnguarded(OperationBatch& batch, const Turn& turn) {
  batch.confirming = false;
  tracker_.BeginRound(batch, State::kUnguarded, turn);
  TimeSent(batch, turn);
  const ReplicaSet& all =
      batch.operations.front()->is_local ? turn.view->ReplicasOf(batch.vnode) : batch.replicas;
  batch.unguarded = std::make_unique<UnguardedWrite>(stripe_, deps_, replier_,
                                                     batch.operations.front(), all, batch.round);
  return *batch.unguarded;
}

void Primary::WriteUnguarded(OperationBatch& batch, bool spread, const Turn& turn) {
  if (AwaitsFlush(batch, turn)) return;
  BeginUnguarded(batch, turn).Send(spread, turn);
  EvaluateUnguarded(batch, turn);
}

void Primary::OnUnguardedAnswer(Peer from, uint64_t round, bool is_taken, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  const Changes::Place place = deps_.changes.Find(round);
  if (is_taken) {
    deps_.changes.OnAck(from, place, {&AckFrame::kTaken, 1});
  } else {
    deps_.changes.OnNack(from, place);
  }
  if (OperationBatch* batch = tracker_.OfRound(round, State::kUnguarded)) {
    is_taken ? batch->unguarded->OnAck(from) : batch->unguarded->OnNack(from);
    EvaluateUnguarded(*batch, turn);
  }
  Drain(turn);
}

void Primary::EvaluateUnguarded(OperationBatch& batch, const Turn& turn) {
  if (batch.unguarded->needs_guard()) {
    if (batch.operations.front()->is_local) return PassToAllSites(batch, turn);
    tracker_.EndRound(batch);
    batch.operations.front()->is_guarded = batch.operations.front()->job.consistency.strict = true;
    return Start(batch, turn);
  }
  batch.unguarded->Evaluate(turn);
  if (!batch.answered()) return tracker_.ScheduleTick(batch, turn.now_ms);
  stage_times_.AddReplicated(batch.sent_us, turn.steady_us);
  tracker_.End(batch);
}

}  // namespace kindred
