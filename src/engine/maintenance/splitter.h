// Migrates to format 6. Once the upgrade is finalized, the stripes write large records as a header
// and a body (store/header.h), and this job rewrites the older ones at the pacer's speed.
//
// A record moves in one batch, and both forms are always read, so a crash at any point loses
// nothing. The position is stored behind the records that it covers.
//
// Owned by a Node; only that of loop 0 works.
#ifndef KINDRED_MAINTENANCE_SPLITTER_H_
#define KINDRED_MAINTENANCE_SPLITTER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "loop/paced_walk.h"
#include "loop/waits.h"
#include "request/operation.h"
#include "request/settings.h"
#include "state/cluster_state.h"
#include "state/disk_health.h"
#include "state/stripes.h"
#include "store/store.h"

namespace kindred {

class Splitter {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    Store& store;
    Stripes& stripes;
    ClusterState& cluster;
    const DiskHealth& disk;
    Pacer& pacer;
    Waits& waits;
  };
  // Blocks on the disk.
  explicit Splitter(const Deps& deps);

  void OnTick(const Turn& turn);

 private:
  void OnScanned(const Page& page, const Turn& turn);
  bool Split(const Entry& stored, const Turn& turn);
  void Uncache(const Turn& turn);
  void MoveTo(const std::string& position);

  const Deps deps_;
  PacedWalk pages_;
  bool has_begun_ = false;
  bool is_done_ = false;
  std::string from_;
  uint64_t as_of_ = 0;               // sequence of the page
  uint64_t store_at_ms_ = 0;         // when the position is stored next
  std::vector<std::string> cached_;  // the keys that the last page has brought into the cache
};

}  // namespace kindred

#endif  // KINDRED_MAINTENANCE_SPLITTER_H_
