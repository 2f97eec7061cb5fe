#include "base/allocated_bytes.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

TEST(AllocatedBytes, HasFourSizesForEachDoubling) {
  EXPECT_EQ(AllocatedBytes(0), 0u);
  EXPECT_EQ(AllocatedBytes(1), 8u);
  EXPECT_EQ(AllocatedBytes(9), 16u);
  EXPECT_EQ(AllocatedBytes(100), 112u);
  EXPECT_EQ(AllocatedBytes(129), 160u);
  EXPECT_EQ(AllocatedBytes(160), 160u);
  EXPECT_EQ(AllocatedBytes(161), 192u);
  EXPECT_EQ(AllocatedBytes(257), 320u);
}

}  // namespace
}  // namespace kindred
