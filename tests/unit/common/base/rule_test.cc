#include "base/rule.h"

#include <gtest/gtest.h>

#include <type_traits>

namespace kindred {
namespace {

static_assert(!std::is_constructible_v<bool, Rule>, "only Sabotaged() reads a rule");

// This test is linked as the server is, without fixtures/sabotage.cc.
TEST(Rule, CannotBeTurnedOff) {
  const Rule rule = false;
  EXPECT_FALSE(Sabotaged(rule));
}

}  // namespace
}  // namespace kindred
