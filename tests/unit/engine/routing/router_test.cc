// Commands that go to another node, their keys' primary, and come back, as they have not been run
// there: they are sent once more.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/fixtures/group_fixture.h"

namespace kindred {
namespace {

class ForwardedTwoOnOneKey : public ThreeNodesGroups {
 protected:
  void SetUp() override {
    settings_.suspect_after_ms = 10'000;
    StartWithTagOf(1);
    std::string reply;
    for (const char* command : {"INCR", "DECR"}) Submit({command, tag_ + "a"}, &reply);
    for (const auto& [peer, forward] : Sent<Forward>()) sent_.push_back(forward.id);
    ASSERT_EQ(sent_.size(), 2u);
  }
  // The primary has lost the key to another, and has not run the command. What follows: replies,
  // and a word for each that is sent again.
  std::string NotHere(uint64_t id, uint64_t epoch = 0) {
    return After(ForwardFailed{AnswerOf(id, Outcome::kNotHere, ""),
                               {.reason = FailureReason::kTopologyChanging, .epoch = epoch}});
  }
  Forwarded AnswerOf(uint64_t id, Outcome outcome, std::string reply) const {
    Forwarded answer;
    answer.id = id;
    answer.outcome = outcome;
    answer.reply = std::move(reply);
    answer.clock = TimeOfMs(now_ms_);
    return answer;
  }
  std::string After(Message answer) {
    Answer(1, std::move(answer));
    const Outbox out = ServeDisk();
    std::string what;
    for (const Outbox::Reply& each : out.replies) what += each.bytes;
    for (const auto& [peer, forward] : SentIn<Forward>(out)) {
      what += forward.commands.front().args.front() + " ";
    }
    return what;
  }
  std::vector<uint64_t> sent_;  // questions
};

TEST_F(ForwardedTwoOnOneKey, EachGoesAgainWhenItIsBack) {
  EXPECT_EQ(NotHere(sent_[1]), "DECR ");
  EXPECT_EQ(NotHere(sent_[0]), "INCR ");
}

TEST_F(ForwardedTwoOnOneKey, OneThatNamesALaterEpochWaitsForThat) {
  const uint64_t later = node_->view().dealt_epoch() + 1;
  EXPECT_EQ(NotHere(sent_[0], later), "");
  EXPECT_EQ(After(AnswerOf(sent_[1], Outcome::kDone, ":-1\r\n")), ":-1\r\n");
}

}  // namespace
}  // namespace kindred
