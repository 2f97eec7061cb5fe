// Clients that take locks which end by themselves (SET NX PX), and look which client has one. A
// lock holds for as long as it was asked for, whatever the nodes' clocks say, and nobody is told of
// one that has ended.
#ifndef KINDRED_TESTS_SIM_LOCKS_H_
#define KINDRED_TESTS_SIM_LOCKS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/world.h"

namespace kindred {

class Locks {
 public:
  Locks(World& world, uint64_t timeout_ms) : world_(world), timeout_ms_(timeout_ms) {}

  // One command at a node: takes some lock, or reads it.
  void Run(size_t node);

  // Says which lock ended early or late; empty: none.
  std::string Wrong() const;

 private:
  struct Op {
    size_t key = 0;
    bool takes = false;
    std::string token;  // that was to take the lock, or was read
    bool done = false;  // it did, or the reader was answered
    uint64_t start_us = 0, end_us = 0;
  };
  static bool EndedEarly(const Op& taken, const Op& later);
  static bool EndedLate(const Op& taken, const Op& later);

  World& world_;
  const uint64_t timeout_ms_;
  std::vector<Op> ops_;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_LOCKS_H_
