// Plain writes at LOCAL_QUORUM. The first live replica in the coordinator's site runs them, as
// unguarded writes:
//
//   1. It reads a majority of the site's replicas. So the write replaces all that the site has
//      acknowledged, also after a failover, for which there is no grant to tell.
//   2. It sends the record to the replicas of all sites, and answers when a majority of this site
//      has it. Replicas that miss it are repaired like any others (maintenance/catch_up.h).
//
// A write that turns out to need a guard goes back to its coordinator, which sends it to the
// vnode's primary.
#include <algorithm>
#include <string>

#include "primary/operation_batch.h"
#include "primary/primary.h"

namespace kindred {

void Primary::StartLocal(OperationBatch& batch, const Turn& turn) {
  const ReplicaSet* const site = turn.view->LocalReplicasOf(batch.vnode);
  if (site == nullptr || !site->Counts(kSelf)) return PassOn(batch, turn);
  batch.replicas = *site;
  batch.operations.front()->need = site->Majority();
  if (!site->IsMajority(turn.view->ReachableOf(*site)))
    return tracker_.EndWithoutQuorum(batch, Outcome::kRefused, turn);
  batch.base.ForgetOthers();
  if (site->size() == 1 || Sabotaged(deps_.settings.rules.local_base))
    return WriteLocal(batch, turn);
  AskOthers(batch, State::kBase, turn);
}

void Primary::WriteLocal(OperationBatch& batch, const Turn& turn) {
  if (turn.view->paused() || batch.replicas.epoch() != turn.view->dealt_epoch())
    return AwaitReplicas(batch, turn);
  if (AwaitsFlush(batch, turn) || RefuseDisplaced(batch, turn)) return;
  // If the command changes nothing, the base is written to the replicas that differ.
  if (!batch.outlines.empty() && batch.base.AnyDiffers()) return AwaitBodies(batch, turn);
  Operation& operation = *batch.operations.front();
  const Record& base = batch.base[0];
  const Context& seen = operation.job.consistency.context.has_value()
                            ? *operation.job.consistency.context
                            : base.context;
  if (!HearsContext(batch, base, seen, turn)) return;
  if (UnguardedWrite::LeavesUndecided(deps_, base, seen)) return PassToAllSites(batch, turn);
  BeginUnguarded(batch, turn)
      .SendLocal(batch.replicas, base, batch.base.AnyDiffers(), unknown_.contains(batch.key()),
                 turn);
  EvaluateUnguarded(batch, turn);
}

// To ask for a grant here would take it from the vnode's primary.
void Primary::PassToAllSites(OperationBatch& batch, const Turn& turn) {
  replier_.Return(*batch.operations.front(), {FailureReason::kNeedsAllSites}, 0, turn);
  tracker_.End(batch);
}

// Also one on another key, which waits behind a transaction that waits for this batch.
bool Primary::MayHoldUpLocal(const OperationBatch& batch, const Turn& turn) const {
  return tracker_.MayHoldUpLocal(turn) && !batch.operations.front()->is_local;
}

bool Primary::HoldsUpLocal(const OperationBatch& batch, const Turn& turn) const {
  if (!MayHoldUpLocal(batch, turn)) return false;
  return std::ranges::any_of(batch.base.entries(), [this](CachedRecord* entry) {
    return locks_.AnyWaits(entry, [](const Operation& other) { return other.is_local; });
  });
}

}  // namespace kindred
