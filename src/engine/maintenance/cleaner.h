// Cleanup after rebalancing: deletes the data of vnodes that this node no longer holds
// (topology/moves.h). Until it is done the node is given no vnode back, because the stale records
// could resurrect deleted keys.
//
// Owned by loop 0's Node.
#ifndef KINDRED_MAINTENANCE_CLEANER_H_
#define KINDRED_MAINTENANCE_CLEANER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "loop/paced_walk.h"
#include "loop/waits.h"
#include "request/operation.h"
#include "state/cluster_state.h"
#include "state/disk_health.h"
#include "state/stripes.h"
#include "store/store.h"

namespace kindred {

class Primaries;
class Cleaner {
 public:
  // All of them outlive it.
  struct Deps {
    Store& store;
    Stripes& stripes;
    Primaries& primaries;
    ClusterState& cluster;
    const DiskHealth& disk;
    Pacer& pacer;
    Waits& waits;
  };
  explicit Cleaner(const Deps& deps);

  void OnTick(const Turn& turn);

 private:
  void OnEpoch(const Turn& turn);
  void Begin(uint64_t at_ms);
  bool HasWritesInFlight(const Turn& turn) const;
  void Free(const Page& page, const Turn& turn);
  void DropGroups(const Turn& turn);
  void OnScanned(const Page& page, const Turn& turn);

  const Deps deps_;
  PacedWalk pages_;
  uint64_t epoch_ = 0;       // by which it looks; 0: it has not begun
  std::vector<bool> holds_;  // by vnode
  uint32_t vnode_ = 0;       // the next one, and where in it
  std::string from_;
  uint64_t as_of_ = 0;        // sequence of the page
  bool leaves_some_ = false;  // some records were in use, so another pass is needed
};

}  // namespace kindred

#endif  // KINDRED_MAINTENANCE_CLEANER_H_
