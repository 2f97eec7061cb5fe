// Commands on very many keys, very many times on one, or of which a part fails.

#include <gtest/gtest.h>

#include "tests/fixtures/group_fixture.h"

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

class FailedPartsTest : public ThreeNodesGroups {
 protected:
  void SetUp() override { StartWithTagOf(1); }

  // The primary refuses the first key.
  std::string ReplyToMset(bool writes_second) {
    std::string reply;
    Submit({"MSET", tag_ + "a", "1", tag_ + "b", "2"}, &reply);
    const auto parts = Sent<Forward>();
    const auto refusal = [](uint64_t id) {
      return ForwardFailed{{id, Outcome::kRefused, {}}, {FailureReason::kTopologyChanging}};
    };
    const uint64_t second = parts.at(1).second.id;
    Answer(1, refusal(parts.at(0).second.id));
    Answer(1,
           writes_second ? Message(Forwarded{second, Outcome::kDone, "+OK\r\n"}) : refusal(second));
    return ServeDisk().replies.at(0).bytes;
  }
};

TEST_F(FailedPartsTest, NothingWasDoneOnlyIfAllPartsWereRefused) {
  EXPECT_EQ(ReplyToMset(false), "-TRYAGAIN the cluster is being changed; nothing was done\r\n");
  EXPECT_EQ(ReplyToMset(true),
            "-TRYAGAIN the cluster is being changed; the write may still take effect\r\n");
}

}  // namespace
}  // namespace kindred
