#include "state/lease_keeper.h"

#include <optional>

#include "absl/container/inlined_vector.h"

namespace kindred {

// Where this node is the holder, all others read the vnode under its leases; where another is, that
// one alone counts on this node.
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

// Looked at twice: a lease that is given in between comes with the news.
bool LeaseKeeper::EndLeases(const Stripe& stripe, uint32_t vnode, Peer to, const Turn& turn) {
  if (settings_.lease_ms == 0) return true;
  if (IsLeased(stripe, vnode, to, turn)) return false;
  NoteChange(vnode);
  if (IsLeased(stripe, vnode, to, turn)) return false;
  leases_.Open(vnode);
  return true;
}

}  // namespace kindred
