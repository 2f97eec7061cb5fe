// Clients of two shopping carts, the set hcs and the hash hch, which often write with W ONE, and
// take stand-ins. Each item is added once. In the end a cart has every item that was acknowledged
// and that nobody has tried to remove, and none that was refused or removed.
#ifndef KINDRED_TESTS_SIM_CARTS_H_
#define KINDRED_TESTS_SIM_CARTS_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/open_calls.h"

namespace kindred {

class Carts {
 public:
  Carts(World& world, OpenCalls& calls, uint64_t timeout_ms)
      : world_(world), calls_(calls), timeout_ms_(timeout_ms) {}

  void Run(size_t node);
  // Reads both at all replicas.
  void Audit(size_t node);
  uint64_t audited_us() const { return std::min(audited_us_[0], audited_us_[1]); }
  void Check();

 private:
  struct Item {
    bool is_in_hash = false;
    OpOutcome add = OpOutcome::kUnknown;
    bool may_be_removed = false, is_removed = false;
  };

  World& world_;
  OpenCalls& calls_;
  const uint64_t timeout_ms_;
  std::vector<Item> items_;
  // By whether it is the hash: when the last audit that was answered began, and what it found.
  std::array<uint64_t, 2> audited_us_ = {};
  std::array<std::set<std::string>, 2> found_;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_CARTS_H_
