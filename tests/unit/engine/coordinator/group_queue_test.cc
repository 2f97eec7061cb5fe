// Scripts of one connection behind each other on one key, whose primary the test is.
#include "coordinator/group_queue.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "tests/fixtures/group_fixture.h"

namespace kindred {
namespace {

class PipelinedScriptsTest : public ThreeNodesGroups {
 protected:
  void SetUp() override {
    settings_.suspect_after_ms = 100'000;
    StartWithTagOf(1);
  }
  void Eval(size_t count, const std::string& argument = "") {
    const std::string_view args[] = {"eval", "return 1", "1", tag_, argument};
    for (size_t i = 0; i < count; ++i) {
      const Request request{.row = NodeCommands().Find("eval"),
                            .args = args,
                            .consistency = &consistency_,
                            .deadline_ms = now_ms_ + 1000,
                            .connection = 7};
      std::string unused;
      node_->Submit(request, &unused, now_ms_);
    }
  }
  // How many go to the primary now.
  size_t Gone() {
    const Outbox out = ServeDisk();
    for (const Outbox::Reply& reply : out.replies) replies_.push_back(reply.bytes);
    const auto sent = SentIn<Forward>(out);
    if (sent.empty()) return 0;
    EXPECT_EQ(sent.size(), 1u);
    forward_ = sent.front().second.id;
    return sent.front().second.commands.size();
  }
  void Ran(std::string reply, Outcome outcome = Outcome::kDone) {
    Answer(1, Forwarded{forward_, outcome, std::move(reply), 0, {}});
  }
  // One is answered, and so many have gathered behind it.
  void Gather(size_t count, const std::string& argument = "") {
    Eval(1 + count, argument);
    ASSERT_EQ(Gone(), 1u);
    Ran(":0\r\n");
  }

  uint64_t forward_ = 0;
  std::vector<std::string> replies_;
};

TEST_F(PipelinedScriptsTest, ThoseThatHaveGatheredGoTogetherAndAreAnsweredEachForItself) {
  Gather(3);
  ASSERT_EQ(Gone(), 3u);
  Ran("*3\r\n:1\r\n-ERR no\r\n*1\r\n:3\r\n");
  EXPECT_EQ(Gone(), 0u);
  EXPECT_EQ(replies_, (Words{":0\r\n", ":1\r\n", "-ERR no\r\n", "*1\r\n:3\r\n"}));
}

TEST_F(PipelinedScriptsTest, ARefusalIsThatOfAll) {
  Gather(2);
  ASSERT_EQ(Gone(), 2u);
  Ran("-MISCONF\r\n", Outcome::kRefused);
  Gone();
  EXPECT_EQ(replies_, (Words{":0\r\n", "-MISCONF\r\n", "-MISCONF\r\n"}));
}

TEST_F(PipelinedScriptsTest, APrimaryWithoutAQuorumIsAskedAgainUntilTheCeiling) {
  Gather(2);
  ASSERT_EQ(Gone(), 2u);
  Ran("-NOQUORUM\r\n", Outcome::kRefused);
  ASSERT_EQ(Gone(), 2u);
  now_ms_ += 950;
  Ran("-NOQUORUM\r\n", Outcome::kRefused);
  node_->OnTick(now_ms_ += 5);
  ASSERT_EQ(Gone(), 2u);
  now_ms_ += 29'045;
  Ran("-NOQUORUM\r\n", Outcome::kRefused);
  EXPECT_EQ(Gone(), 0u);
  EXPECT_EQ(replies_, (Words{":0\r\n", "-NOQUORUM\r\n", "-NOQUORUM\r\n"}));
}

TEST_F(PipelinedScriptsTest, WhereOneWantsMoreTheyGoOneAtATimeAndLaterOnesTogetherAgain) {
  Gather(3);
  ASSERT_EQ(Gone(), 3u);
  Eval(2);
  Ran(ScriptWants().Encode(), Outcome::kWants);
  for (int i = 0; i < 3; ++i) {
    ASSERT_EQ(Gone(), 1u);
    Ran(":1\r\n");
  }
  EXPECT_EQ(Gone(), 2u);
}

TEST_F(PipelinedScriptsTest, OnlySoManyGoTogether) {
  Gather(100);
  EXPECT_EQ(Gone(), kScriptsTogetherMax);
}

TEST_F(PipelinedScriptsTest, OnlySoManyBytesGoTogether) {
  Gather(5, std::string(600'000, 'x'));
  EXPECT_EQ(Gone(), 2u);
}

TEST_F(PipelinedScriptsTest, OneThatAsksForMoreReplicasDoesNotJoin) {
  Eval(3);
  consistency_.write = Level::All();
  Eval(1);
  ASSERT_EQ(Gone(), 1u);
  Ran(":0\r\n");
  EXPECT_EQ(Gone(), 2u);
}

TEST_F(PipelinedScriptsTest, TheirTimeStandsStillWhileTheyWait) {
  Eval(2);
  ASSERT_EQ(Gone(), 1u);
  now_ms_ += 990;
  Ran(":0\r\n");
  ASSERT_EQ(Gone(), 1u);
  node_->OnTick(now_ms_ += 20);
  Gone();
  EXPECT_EQ(replies_, Words{":0\r\n"});
}

}  // namespace
}  // namespace kindred
