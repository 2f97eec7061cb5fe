// A pipeline on keys whose primary the test is.
#include "pipeline/pipeline.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "request/internal_commands.h"
#include "tests/fixtures/group_fixture.h"

namespace kindred {
namespace {

class PipelineTest : public ThreeNodesGroups, private Pipeline::Owner {
 protected:
  void SetUp() override {
    settings_.suspect_after_ms = 100'000;
    StartWithTagOf(1);
    pipeline_.emplace(*node_, static_cast<Pipeline::Owner&>(*this));
  }
  void Add(const Words& words, size_t times = 1) {
    const std::vector<std::string_view> args(words.begin(), words.end());
    const Request request{.row = NodeCommands().Find(args[0]),
                          .args = args,
                          .consistency = &consistency_,
                          .deadline_ms = now_ms_ + 1000,
                          .connection = 7};
    Footprint footprint;
    footprint.Add(*request.row, args, 0, node_->view().topology(), false);
    for (size_t i = 0; i < times; ++i) pipeline_->AddWaiting(request, footprint, now_ms_);
  }
  // How many commands go to the primary now.
  size_t Gone() {
    for (const Outbox::Reply& reply : std::exchange(node_->outbox().replies, {}))
      pipeline_->OnReply(reply, now_ms_);
    while (pipeline_->may_start()) pipeline_->Start(now_ms_);
    const auto sent = Sent<Forward>();
    if (sent.empty()) return 0;
    EXPECT_EQ(sent.size(), 1U);
    forward_ = sent.front().second;
    return forward_.commands.size();
  }
  void Ran(std::string reply, Outcome outcome = Outcome::kDone) {
    Answer(1, Forwarded{forward_.id, outcome, std::move(reply), 0, {}});
  }
  void Failed(const Failure& failure, std::string reply = "") {
    const Outcome outcome = failure.is_unknown() ? Outcome::kUnknown : Outcome::kRefused;
    Answer(1, ForwardFailed{{forward_.id, outcome, std::move(reply), 0, {}}, failure});
  }

  std::optional<Pipeline> pipeline_;
  Forward forward_;
  Words replies_;

 private:
  void OnStarted(uint64_t, uint64_t) override {}
  void OnSubmitted(uint64_t) override {}
  void OnAnswered(uint64_t, std::string_view reply, const Failure&, uint64_t, uint64_t) override {
    replies_.emplace_back(reply);
  }
  void CountLookups(const Lookups&) override {}
};

TEST_F(PipelineTest, EachCommandOfASegmentHasItsOwnReply) {
  Add({"incr", tag_});
  Add({"eval", "return 1", "1", tag_});
  Add({"get", tag_});
  ASSERT_EQ(Gone(), 3U);
  EXPECT_TRUE(forward_.is_segment);
  Ran("*3\r\n:1\r\n-ERR no\r\n$1\r\n1\r\n");
  EXPECT_EQ(Gone(), 0U);
  EXPECT_EQ(replies_, (Words{":1\r\n", "-ERR no\r\n", "$1\r\n1\r\n"}));
  EXPECT_TRUE(pipeline_->empty());
  EXPECT_EQ(pipeline_->bytes(), 0U);
}

TEST_F(PipelineTest, ARefusalIsOnlyThatOfTheCommandThatGetsItAlone) {
  Add({"incr", tag_}, 2);
  ASSERT_EQ(Gone(), 2U);
  Failed({FailureReason::kRejected}, "-OOM\r\n");
  ASSERT_EQ(Gone(), 1U);
  Failed({FailureReason::kRejected}, "-OOM\r\n");
  ASSERT_EQ(Gone(), 1U);
  Ran(":1\r\n");
  Gone();
  EXPECT_EQ(replies_, (Words{"-OOM\r\n", ":1\r\n"}));
}

TEST_F(PipelineTest, ASegmentThatTakesTooLongIsSplit) {
  Add({"incr", tag_}, 4);
  ASSERT_EQ(Gone(), 4U);
  MissingInputs missing_inputs;
  missing_inputs.time = true;
  Ran(missing_inputs.Encode(), Outcome::kWants);
  EXPECT_EQ(Gone(), 2U);
}

TEST_F(PipelineTest, AfterATimeoutItsPartsDoNotEachWaitForAnother) {
  Add({"incr", tag_}, 4);
  ASSERT_EQ(Gone(), 4U);
  now_ms_ += 30'000;
  Failed(Failure::NoQuorum(1, 2));
  EXPECT_EQ(Gone(), 0U);
  ASSERT_EQ(replies_.size(), 4U);
  EXPECT_TRUE(replies_.back().starts_with("-NOQUORUM")) << replies_.back();
}

TEST_F(PipelineTest, AnUnknownOutcomeIsThatOfItsWritesAndNothingRunsAgain) {
  Add({"incr", tag_});
  Add({"get", tag_});
  ASSERT_EQ(Gone(), 2U);
  now_ms_ += 30'000;
  Failed(Failure::WriteTimeout(1, 2));
  EXPECT_EQ(Gone(), 0U);
  ASSERT_EQ(replies_.size(), 2U);
  EXPECT_TRUE(replies_[0].ends_with("may still take effect\r\n")) << replies_[0];
  EXPECT_TRUE(replies_[1].ends_with("answered in time\r\n")) << replies_[1];
}

TEST_F(PipelineTest, AnUnknownScriptRunsByItselfAndGetsItsOwnError) {
  Add({"evalsha", std::string(40, '0'), "1", tag_});
  Add({"incr", tag_}, 2);
  EXPECT_EQ(Gone(), 2U);
  ASSERT_EQ(replies_.size(), 1U);
  EXPECT_TRUE(replies_[0].starts_with("-NOSCRIPT"));
}

TEST_F(PipelineTest, APushWaitsUntilAnEarlierWriteIsDurable) {
  const std::string_view set[] = {"set", "job", "1"};
  Footprint footprint;
  footprint.Add(*NodeCommands().Find("set"), set, 0, node_->view().topology(), false);
  const uint64_t sequence = shared_->store().durable() + 100;
  pipeline_->AddStarted(1, footprint);
  Add({"lpush", tag_, "job"});
  pipeline_->OnReply({1, sequence, "+OK\r\n", {}}, now_ms_);
  EXPECT_EQ(Gone(), 0U);
  EXPECT_EQ(pipeline_->WaitsFor(), sequence);
  pipeline_->OnDurable(sequence);
  EXPECT_EQ(Gone(), 1U);
}

}  // namespace
}  // namespace kindred
