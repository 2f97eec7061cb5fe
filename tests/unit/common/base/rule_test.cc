#include "base/rule.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

// This test is linked as the server is, without fixtures/sabotage.cc.
TEST(Rule, CannotBeTurnedOff) {
  const Rule rule = false;
  EXPECT_TRUE(rule);
}

}  // namespace
}  // namespace kindred
