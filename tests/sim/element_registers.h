// Clients of a hash, kh{t}, and of a sorted set, kz{t}. Each field, and each member's score, is a
// register whose history has to be linearizable. Now and then a collection is read whole, deleted,
// or renamed there and back, which gives it a new tree.
#ifndef KINDRED_TESTS_SIM_ELEMENT_REGISTERS_H_
#define KINDRED_TESTS_SIM_ELEMENT_REGISTERS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/open_calls.h"

namespace kindred {

class ElementRegisters {
 public:
  ElementRegisters(World& world, OpenCalls& calls, uint64_t timeout_ms)
      : world_(world), calls_(calls), timeout_ms_(timeout_ms) {}

  void Run(size_t node);
  void ReadAll(size_t node, bool is_hash, bool deletes);
  const std::vector<Op>& history() const { return history_; }

 private:
  void Write(size_t node, bool is_hash);
  void ReadOrRemove(size_t node, bool is_hash, OpKind kind);
  void Copy(size_t node, bool is_hash);
  // Returns its place in the history.
  size_t Begin(bool is_hash, size_t element, OpKind kind, std::string arg = {});
  Op& End(size_t place, OpOutcome outcome);

  World& world_;
  OpenCalls& calls_;
  const uint64_t timeout_ms_;
  uint64_t last_value_ = 0;
  std::vector<Op> history_;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_ELEMENT_REGISTERS_H_
