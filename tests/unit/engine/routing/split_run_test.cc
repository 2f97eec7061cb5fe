// Commands on very many keys, very many times on one, or of which a part fails.

#include "routing/split_run.h"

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

// With a slow log each key becomes a job, whose end in the same turn begins the next.
TEST_F(ManyPartsTest, ASlowLogDoesNotMakeOneTurnRunAllKeys) {
  Start(1);
  for (const char* name : {"DEL", "EXISTS"}) {
    Words words = {name};
    for (size_t i = 0; i < 3 * SplitRun::kAtOnceMax; ++i) words.push_back(std::to_string(i));
    Run(words);  // so that none waits to be loaded
    std::string reply;
    Submit({"SET", "7", "v"}, &reply);
    node_->OnTick(now_ms_);
    node_->OnTick(now_ms_ += settings_.hedge_ms_max + 1);
    ASSERT_TRUE(shared_->disk().log_is_slow(now_ms_));
    ServeDisk();

    ASSERT_FALSE(Submit(words, &reply).done) << name;
    for (int pause = 0; pause < 2; ++pause) {
      const Outbox out = ServeDisk();
      ASSERT_EQ(out.syncs.size(), 1u) << name;
      node_->OnSynced(out.syncs.front().round, now_ms_);
    }
    EXPECT_EQ(ServeDisk().replies.at(0).bytes, ":1\r\n");
  }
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
