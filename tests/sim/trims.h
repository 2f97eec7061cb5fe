// Clients that add elements to a list and a stream by the dozen, trim them by whole dozens, and
// copy and rename them. A reader finds whole dozens in their order, and each only once.
#ifndef KINDRED_TESTS_SIM_TRIMS_H_
#define KINDRED_TESTS_SIM_TRIMS_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "tests/sim/open_calls.h"

namespace kindred {

class Trims {
 public:
  Trims(World& world, OpenCalls& calls, uint64_t timeout_ms)
      : world_(world), calls_(calls), timeout_ms_(timeout_ms) {}

  void Run(size_t node);
  // Reads all keys.
  void Audit(size_t node);

 private:
  void Read(size_t node, const std::string& key, bool is_list);

  World& world_;
  OpenCalls& calls_;
  const uint64_t timeout_ms_;
  uint64_t elements_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_TRIMS_H_
