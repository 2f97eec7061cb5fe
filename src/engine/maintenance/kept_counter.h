// Measures this node's data once a limit is set. It scans all records a page at a time, so that
// clients share the disk. Each stripe tracks the changes of keys that the scan has passed
// (replica/kept_bytes.h). The totals are then stored, so a restart needs no scan.
//
// Owned by loop 0's Evictor.
#ifndef KINDRED_MAINTENANCE_KEPT_COUNTER_H_
#define KINDRED_MAINTENANCE_KEPT_COUNTER_H_

#include <cstdint>
#include <string>

#include "loop/paced_walk.h"
#include "loop/waits.h"
#include "request/operation.h"
#include "state/flush_watermarks.h"
#include "state/stripes.h"
#include "store/store.h"

namespace kindred {

class KeptCounter {
 public:
  // All of them outlive it.
  struct Deps {
    Store& store;
    Stripes& stripes;
    FlushWatermarks& flushes;
    Pacer& pacer;
    Waits& waits;
  };
  explicit KeptCounter(const Deps& deps);

  // `wanted`: the totals are needed.
  void OnTick(bool wanted, const Turn& turn);
  // The estimate has turned out to be wrong.
  void CountAnew() { is_begun_ = false; }

  bool is_counted() const { return is_begun_ && is_counted_; }

 private:
  void Commit(const KeptChange& change);
  void OnScanned(const Page& page, const Turn& turn);

  const Deps deps_;
  bool is_begun_ = false;
  bool is_counted_ = false;
  PacedWalk pages_;
  std::string next_key_;
};

}  // namespace kindred

#endif  // KINDRED_MAINTENANCE_KEPT_COUNTER_H_
