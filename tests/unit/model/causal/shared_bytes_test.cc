#include "causal/shared_bytes.h"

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

TEST(SharedBytes, AreCopiedOnReleaseOnlyIfOthersShareThem) {
  const std::string large(SharedBytes::kSharedMin, 'x');
  SharedBytes last(large);
  const void* const memory = last.str().data();
  EXPECT_EQ(SharedBytes(last).Release(0), large);
  EXPECT_EQ(last, large);
  EXPECT_EQ(static_cast<const void*>(std::move(last).Release(0).data()), memory);
}

}  // namespace
}  // namespace kindred
