#include "hyperloglog/self_test.h"

#include <cstdlib>
#include <vector>

#include "fmt/format.h"
#include "hyperloglog/hyperloglog.h"

namespace kindred {

std::string TestHyperLogLog() {
  constexpr int64_t kElementsMax = 100'000;
  constexpr int64_t kErrorPercentMax = 5;  // six times the standard error
  const std::string empty_dense = HyperLogLog().DenseWith({});
  std::vector<HllRegister> added;
  for (int64_t count = 1; count <= kElementsMax; count *= 10) {
    while (std::ssize(added) < count) added.push_back(HllRegisterOf(std::to_string(added.size())));
    const std::string sparse = HyperLogLog().With(added);
    const std::string dense = HyperLogLog(empty_dense).With(added);
    const int64_t estimate = HyperLogLog(dense).Count();
    if (HyperLogLog(sparse).Count() != estimate) return "TESTFAILED dense/sparse disagree";
    const int64_t error = std::abs(estimate - count);
    if (error * 100 > count * kErrorPercentMax)
      return fmt::format("TESTFAILED Too big error. card:{} abserr:{}", count, error);
  }
  return {};
}

}  // namespace kindred
