// Frees what this node has of vnodes that it holds no longer (topology/moves.h). As long as there
// is any of it, the node is given no vnode back: what it would bring along may be dead since.
//
// Part of loop 0's Node.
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

class Cleaner {
 public:
  // All of them outlive it.
  struct Parts {
    Store& store;
    Stripes& stripes;
    ClusterState& cluster;
    const DiskHealth& disk;
    Pacer& pacer;
    Waits& waits;
  };
  explicit Cleaner(const Parts& parts);

  void OnTick(const Turn& turn);

 private:
  void OnEpoch(const Turn& turn);
  void Begin(uint64_t at_ms);
  void Free(const Page& page, const Turn& turn);
  void DropGroups(const Turn& turn);
  void OnScanned(const Page& page, const Turn& turn);

  const Parts parts_;
  PacedWalk pages_;
  uint64_t epoch_ = 0;       // by which it looks; 0: it has not begun
  std::vector<bool> holds_;  // by vnode
  uint32_t vnode_ = 0;       // the next one, and where in it
  std::string from_;
  uint64_t as_of_ = 0;        // sequence of the page
  bool leaves_some_ = false;  // somebody is working with it: it is looked at again
};

}  // namespace kindred

#endif  // KINDRED_MAINTENANCE_CLEANER_H_
