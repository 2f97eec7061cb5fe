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

#include "primary/primary.h"
#include "primary/primary_work.h"

namespace kindred {

void Primary::StartLocal(Work& work, const Turn& turn) {
  const ReplicaSet* const site = turn.view->LocalReplicasOf(work.vnode);
  if (site == nullptr || !site->Counts(kSelf)) return PassOn(work, turn);
  work.replicas = *site;
  work.batch.front()->need = site->Majority();
  if (!site->IsMajority(turn.view->ReachableOf(*site)))
    return EndWithoutQuorum(work, Outcome::kRefused, turn);
  work.base.ForgetOthers();
  if (site->size() == 1 || Sabotaged(parts_.settings.rules.local_base))
    return WriteLocal(work, turn);
  AskOthers(work, State::kBase, turn);
}

void Primary::WriteLocal(Work& work, const Turn& turn) {
  if (turn.view->paused() || work.replicas.epoch() != turn.view->dealt_epoch())
    return AwaitReplicas(work, turn);
  if (AwaitsFlush(work, turn) || RefuseDisplaced(work, turn)) return;
  Operation& operation = *work.batch.front();
  const Record& base = work.base[0];
  const Context& seen = operation.job.consistency.context.has_value()
                            ? *operation.job.consistency.context
                            : base.context;
  if (!HearsContext(work, base, seen, turn)) return;
  if (UnguardedWrite::LeavesUndecided(parts_, base, seen)) return PassToAllSites(work, turn);
  BeginUnguarded(work, turn)
      .SendLocal(work.replicas, base, work.base.AnyDiffers(), unknown_.contains(work.key()), turn);
  EvaluateUnguarded(work, turn);
}

// To ask for a grant here would take it from the vnode's primary.
void Primary::PassToAllSites(Work& work, const Turn& turn) {
  replier_.Return(*work.batch.front(), {FailureReason::kNeedsAllSites}, 0, turn);
  End(work);
}

// Also one on another key, which waits behind a transaction that waits for this work.
bool Primary::MayHoldUpLocal(const Work& work, const Turn& turn) const {
  return MayHoldUpLocal(turn) && !work.batch.front()->is_local;
}

bool Primary::MayHoldUpLocal(const Turn& turn) const {
  return turn.now_ms < local_until_ms_ && !Sabotaged(parts_.settings.rules.yield_to_local);
}

bool Primary::HoldsUpLocal(const Work& work, const Turn& turn) const {
  if (!MayHoldUpLocal(work, turn)) return false;
  return std::ranges::any_of(work.base.entries(), [this](CachedRecord* entry) {
    return queues_.AnyWaits(entry, [](const Operation& other) { return other.is_local; });
  });
}

}  // namespace kindred
