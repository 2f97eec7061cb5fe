#include "hyperloglog/self_test.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

TEST(HyperLogLogSelfTest, Passes) { EXPECT_EQ(TestHyperLogLog(), ""); }

}  // namespace
}  // namespace kindred
