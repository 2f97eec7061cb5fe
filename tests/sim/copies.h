// Clients that rename and unite some sets, while others add members to them by the dozen. All but
// the smallest copies are staged, and a rename within a slot hands the pages over. No command takes
// a member out of all sets, so in the end they have every dozen that was acknowledged; and a reader
// finds all members of a dozen or none.
#ifndef KINDRED_TESTS_SIM_COPIES_H_
#define KINDRED_TESTS_SIM_COPIES_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/open_calls.h"

namespace kindred {

class Copies {
 public:
  Copies(World& world, OpenCalls& calls, uint64_t timeout_ms, std::vector<std::string> keys)
      : world_(world), calls_(calls), timeout_ms_(timeout_ms), keys_(std::move(keys)) {}

  void Run(size_t node);
  // Reads all sets as one.
  void Audit(size_t node);
  // When the last audit that was answered began.
  uint64_t audited_us() const { return audited_us_; }

 private:
  void Add(size_t node, const std::string& key);

  World& world_;
  OpenCalls& calls_;
  const uint64_t timeout_ms_;
  const std::vector<std::string> keys_;
  uint64_t dozens_ = 0;
  std::set<uint64_t> acknowledged_;
  uint64_t audited_us_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_COPIES_H_
