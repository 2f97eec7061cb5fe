// For each member, the vnodes of which it may keep hints. Tombstones of other vnodes are collected
// while that member is down (maintenance/settler.h). tests/models/forgetting.py checks the rules.
//
// A member's set is an upper bound that holds for the rest of one epoch:
//
//   - Without other knowledge it has all vnodes. So it is after a skipped epoch.
//   - The next epoch adds the vnodes whose fallback the member then is (request/fallback_nodes.h).
//   - Only the member itself removes a vnode: it is no fallback any more, and has no hints.
//   - Two sets of one epoch are intersected. So a new node learns of a dead one from any other.
//
//   meta  hint-holders -> [epoch u64] (bytes(id) bytes(a bit for each vnode))*
//
// Loop 0 feeds it, and any loop reads it. It has its own lock.
#ifndef KINDRED_MAINTENANCE_HINT_HOLDERS_H_
#define KINDRED_MAINTENANCE_HINT_HOLDERS_H_

#include <cstdint>
#include <map>
#include <string>

#include "base/mutex.h"
#include "message/repair_messages.h"
#include "replica/hints.h"
#include "request/settings.h"
#include "request/turn.h"
#include "store/store.h"

namespace kindred {

class HintHolders {
 public:
  // All of them outlive it.
  HintHolders(const Settings& settings, Store& store, Hints& hints);

  bool MayHold(Peer member, uint32_t vnode, const ClusterView& view) const;

  void OnTick(const Turn& turn);
  void OnAsk(LinkId link, const HoldersAsk& ask, const Turn& turn) const;
  void OnTell(const HoldersTell& tell);

 private:
  using Sets = std::map<std::string, std::string>;  // by id: a bit for each vnode

  void EnterEpochLocked(const ClusterView& view) REQUIRES(mutex_);
  void NarrowOwnLocked(const ClusterView& view) REQUIRES(mutex_);
  void AskLocked(const Turn& turn) REQUIRES(mutex_);
  void StoreLocked() REQUIRES(mutex_);

  const Settings& settings_;
  Store& store_;
  Hints& hints_;

  mutable Mutex mutex_;
  uint64_t epoch_ GUARDED_BY(mutex_) = 0;  // 0: nothing is known
  Sets sets_ GUARDED_BY(mutex_);
  // The least that they can be in this epoch; empty: it has not been entered.
  Sets eligible_ GUARDED_BY(mutex_);
  std::string stored_ GUARDED_BY(mutex_);
  uint64_t rounds_ GUARDED_BY(mutex_) = 0;  // of questions in this epoch
  uint64_t ask_at_ms_ GUARDED_BY(mutex_) = 0;
};

}  // namespace kindred

#endif  // KINDRED_MAINTENANCE_HINT_HOLDERS_H_
