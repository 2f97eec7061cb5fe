// Commands on very many keys, or very many times on one.

#include <gtest/gtest.h>

#include "tests/fixtures/node_fixture.h"

namespace kindred {
namespace {

class ManyPartsTest : public NodeFixture {};

TEST_F(ManyPartsTest, OneKeyMayStandInACommandMoreOftenThanItsQueueIsLong) {
  settings_.waiting_ops_max = 10'000;
  Start(1);
  Run({"SET", "k", "v"});
  Words words(50'000, "k");
  words.front() = "DEL";
  EXPECT_EQ(Run(words).integer, 1);
}

}  // namespace
}  // namespace kindred
