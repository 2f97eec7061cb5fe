#include "base/shared_bytes.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

TEST(SharedBytes, CopiesOfLargeOnesShareTheirMemoryButNoChange) {
  const std::string large(SharedBytes::kSharedMin, 'x');
  SharedBytes one = large;
  const SharedBytes other = one;
  EXPECT_EQ(&one.str(), &other.str());
  one.Assign("small");
  EXPECT_EQ(one, "small");
  EXPECT_EQ(other, large);
}

}  // namespace
}  // namespace kindred
