#ifndef KINDRED_CLIENTS_SLOT_MAPS_H_
#define KINDRED_CLIENTS_SLOT_MAPS_H_

// The slot maps that CLUSTER SLOTS has answered lately, here or at any node with the same view. A
// cluster-aware client may still hold one of them (clients/cluster_client.h).
//
// A SlotMap and a History are immutable. SlotMaps is for any thread, and has one lock.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "request/cluster_view.h"

namespace kindred {

struct SlotMap {
  // Clients know a node by its host and port. This is a hash of them.
  using Address = uint64_t;
  static Address AddressOf(const NodeInfo& node);

  // REQUIRES: the view has nodes
  SlotMap(const ClusterView& view, uint64_t its_number, bool is_delayed = false);

  bool IsOwn(uint32_t vnode) const { return nodes[vnode] == self; }
  bool HasMaster(Address node) const;

  uint64_t number = 0;  // Grows from map to map.
  Address self = 0;
  std::vector<Address> nodes;    // By vnode: its master.
  std::vector<Address> masters;  // Sorted.
  uint32_t own_vnodes = 0;
  bool has_majority = false;  // More than half of the members are alive.
};

class SlotMaps {
 public:
  static constexpr size_t kMapsMax = 16;  // Beyond that the oldest is forgotten.

  struct History {
    uint64_t view_version = 0;
    uint64_t epoch = 0;
    // How often this node has become the master of more slots within one epoch, as in a failover.
    // Valkey GLIDE repeats its scan of a node only if that node's epoch has changed meanwhile.
    uint64_t takeovers = 0;
    // The current map is the last. All differ, and have the same number of vnodes. Empty while the
    // node is no member of a cluster.
    std::vector<std::shared_ptr<const SlotMap>> maps = {};
    // See DelayedMasterOf. Null if no member awaits its clients.
    std::shared_ptr<const SlotMap> delayed = nullptr;
  };
  // Adds the view's map, unless a later view has been seen.
  std::shared_ptr<const History> Update(const ClusterView& view);

  // A client on `host` has read the map here; and whether one has done so a moment ago.
  void NoteFetch(std::string_view host, uint64_t now_ms);
  bool WasJustFetched(std::string_view host, uint64_t now_ms) const;

 private:
  mutable Mutex mutex_;
  std::shared_ptr<const History> history_ GUARDED_BY(mutex_);
  uint64_t last_number_ GUARDED_BY(mutex_) = 0;
  // The last few: host and time.
  std::deque<std::pair<std::string, uint64_t>> fetches_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_CLIENTS_SLOT_MAPS_H_
