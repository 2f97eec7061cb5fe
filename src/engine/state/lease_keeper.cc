#include "state/lease_keeper.h"

#include <optional>

#include "absl/container/inlined_vector.h"

namespace kindred {

// If this node holds the grant, all other replicas read under its leases. If another node holds it,
// only that node does.
bool LeaseKeeper::IsLeased(const Stripe& stripe, uint32_t vnode, Peer to, const Turn& turn) {
  if (Sabotaged(settings_.rules.leases_hold_grants)) return false;
  const std::optional<Peer> holder = stripe.grants().HolderOf(vnode);
  absl::InlinedVector<Peer, 4> readers;
  if (holder.value_or(kSelf) != kSelf) {
    readers.push_back(*holder);
  } else {
    for (Peer peer : turn.view->ReplicasOf(vnode)) {
      if (peer != to) readers.push_back(peer);
    }
  }
  return leases_.Close(vnode, readers, turn.steady_us);
}

// Checks twice, because another loop may issue a lease before NoteChange. A lease that is issued
// after it carries the invalidation.
bool LeaseKeeper::EndLeases(const Stripe& stripe, uint32_t vnode, Peer to, const Turn& turn) {
  if (settings_.lease_ms == 0) return true;
  if (IsLeased(stripe, vnode, to, turn)) return false;
  NoteChange(vnode);
  if (IsLeased(stripe, vnode, to, turn)) return false;
  leases_.Open(vnode);
  return true;
}

}  // namespace kindred
