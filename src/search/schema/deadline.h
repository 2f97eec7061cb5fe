// Ends a query that takes too long. A step is about as much work as reading one posting.
//
// A value on the stack of one thread.
#ifndef KINDRED_SCHEMA_DEADLINE_H_
#define KINDRED_SCHEMA_DEADLINE_H_

#include <cstddef>
#include <functional>
#include <utility>

#include "tree/tree_stop.h"

namespace kindred::search {

class Deadline {
 public:
  explicit Deadline(std::function<bool()> is_late) : is_late_(std::move(is_late)) {}
  // Without a clock: it allows some seconds' worth of steps.
  Deadline() : is_late_([checks = 0]() mutable { return ++checks > kChecksMax; }) {}

  void Spend(size_t steps = 1) {
    for (steps_ += steps; steps_ >= kStepsPerCheck; steps_ -= kStepsPerCheck) {
      if (is_late_()) Fail("Timeout limit was reached");
    }
  }
  void SpendBytes(size_t bytes) { Spend(1 + bytes / kBytesPerStep); }

 private:
  static constexpr size_t kStepsPerCheck = 256;
  static constexpr size_t kBytesPerStep = 128;
  static constexpr int kChecksMax = 400'000;

  std::function<bool()> is_late_;
  size_t steps_ = 0;
};

}  // namespace kindred::search

#endif  // KINDRED_SCHEMA_DEADLINE_H_
