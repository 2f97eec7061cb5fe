// Clients of collections with tiny pages: a job queue, a hash and a sorted set, shopping carts,
// sets that are copied, and a set that comes and goes. That one, kx, has a database of its own. It
// gets members by the dozen, and is deleted, flushed or left to expire; a reader finds all members
// of a dozen or none.
//
// No reply may say that a page is lost, and in the end no replica has a page that no root names.
#ifndef KINDRED_TESTS_SIM_COLLECTIONS_H_
#define KINDRED_TESTS_SIM_COLLECTIONS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/carts.h"
#include "tests/sim/copies.h"
#include "tests/sim/documents.h"
#include "tests/sim/element_registers.h"
#include "tests/sim/job_queue.h"
#include "tests/sim/open_calls.h"
#include "tests/sim/trims.h"

namespace kindred {

class Collections {
 public:
  Collections(World& world, uint64_t timeout_ms)
      : world_(world),
        timeout_ms_(timeout_ms),
        calls_(world),
        queue_(world, calls_, timeout_ms),
        registers_(world, calls_, timeout_ms),
        carts_(world, calls_, timeout_ms),
        copies_(world, calls_, timeout_ms, {"kr0", "kr1"}),
        renames_(world, calls_, timeout_ms, {"{kr}0", "{kr}1", "{kr}2", "{kr}3", "{kr}4"}),
        trims_(world, calls_, timeout_ms),
        documents_(world, calls_, timeout_ms) {}

  // Of database 0.
  static std::vector<std::string> Keys() {
    return {"kq{t}", "kd{t}", "kh{t}", "kz{t}", "hcs", "hch"};
  }

  void Run(size_t node);
  // Has all replicas compare the roots.
  void ReadRoots(size_t node);
  void OnCrash(size_t node) { calls_.OnCrash(node); }
  // The last reads and the checks. It runs the world. REQUIRES: the faults have ended
  void Finish();

  const std::vector<Op>& history() const { return registers_.history(); }
  const Documents& documents() const { return documents_; }
  size_t open() const { return calls_.size(); }
  // Empty: nothing.
  const std::string& Wrong() const { return calls_.wrong(); }

 private:
  void RunPassingSet(size_t node);
  void ReadPassingSet(size_t node);
  std::string WrongPages();

  World& world_;
  const uint64_t timeout_ms_;
  OpenCalls calls_;
  JobQueue queue_;
  ElementRegisters registers_;
  Carts carts_;
  Copies copies_, renames_;
  Trims trims_;
  Documents documents_;
  uint64_t last_dozen_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_COLLECTIONS_H_
