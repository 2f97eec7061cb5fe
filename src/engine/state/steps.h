// As a reader: which of this node's records are *in step*, so that a lease is enough to answer them
// (loop/held_leases.h). A record joins a step when it is the same here and at all who vouch for it
// (ClusterView::VouchersOf), and they and this node have granted the vnode to its primary. From
// then on it can be overtaken only in ways of which this node hears:
//   - the primary writes: this node takes it, or gets no lease on the vnode while it lacks it;
//   - somebody else becomes the primary: this node, or one who vouches, has granted him the vnode;
//   - an unguarded write or a copy changes it: whoever merges that counts a change;
//   - a flush ends it: all nodes stop to use leases first (coordinator/keyspace.h).
// What others count is in replica/changes.h, and comes with their leases.
//
// Each vnode has a step, a number; a record is in step as long as it carries its vnode's. A new one
// begins when there was a change, or when who vouches is another, or has begun a new life.
//
// A vnode can be in step as a *whole*. That holds for its records that are not in memory and for
// keys that do not exist, but not for a key while this node writes it or keeps a group of it.
//
// Threads: has its own lock; every loop may call every method. A number may be looked at without.
#ifndef KINDRED_STATE_STEPS_H_
#define KINDRED_STATE_STEPS_H_

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "message/outbox.h"
#include "message/record_messages.h"
#include "request/cluster_view.h"

namespace kindred {

class Steps {
 public:
  Steps();
  Steps(const Steps&) = delete;

  // The step of a vnode now; never 0, and none twice.
  uint64_t Of(uint32_t vnode) const { return At(vnode).load(std::memory_order_acquire); }
  // Which view of the cluster says who vouches; only a loop that looks at that one may read in
  // step.
  uint64_t view_version() const { return view_version_.load(std::memory_order_acquire); }

  // Something has happened here that vouching replicas do not know of.
  void Leave(uint32_t vnode);
  // Vnodes of which somebody else has become the primary, or vouches, begin a new step.
  void OnView(std::shared_ptr<const ClusterView> view);
  // The peer's standing is not known any more.
  void Forget(Peer peer);
  void WantToHear(Peer peer);

  Standing Known(Peer peer) const;
  // False: it is from an earlier life of the peer than what is known.
  bool Hear(Peer peer, const Lease& lease);
  // The step that a record of the vnode is in if it was the same at peers of these standings;
  // nothing if there is news of them that they do not have, or of which nothing is known yet: then
  // they are to be heard.
  std::optional<uint64_t> Join(uint32_t vnode, uint64_t view_version,
                               std::span<const std::pair<Peer, Standing>> told);
  // `step` is one that Join has given for the vnode.
  void JoinWhole(uint32_t vnode, uint64_t step) {
    whole_[vnode].store(step, std::memory_order_release);
  }
  bool IsWhole(uint32_t vnode) const {
    return whole_[vnode].load(std::memory_order_acquire) == Of(vnode);
  }

  bool WantsToHear() const { return wants_to_hear_.load(std::memory_order_acquire); }
  std::vector<Peer> TakeToHear();

 private:
  // Vnodes share a number if there are more than that.
  static constexpr size_t kNumbers = 1024;

  std::atomic<uint64_t>& At(uint32_t vnode) { return numbers_[vnode % kNumbers]; }
  const std::atomic<uint64_t>& At(uint32_t vnode) const { return numbers_[vnode % kNumbers]; }
  void LeaveLocked(uint32_t vnode);
  void LeaveAllOfLocked(Peer peer);
  void WantToHearLocked(Peer peer);

  mutable std::mutex mutex_;
  uint64_t last_ = 0;
  std::array<std::atomic<uint64_t>, kNumbers> numbers_;
  std::array<std::atomic<uint64_t>, kSlots> whole_{};  // by vnode
  std::shared_ptr<const ClusterView> view_;
  std::atomic<uint64_t> view_version_{0};
  std::map<Peer, Standing> known_;
  std::set<Peer> to_hear_;
  std::atomic<bool> wants_to_hear_{false};
};

}  // namespace kindred

#endif  // KINDRED_STATE_STEPS_H_
