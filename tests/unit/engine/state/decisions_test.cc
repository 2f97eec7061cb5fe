#include "state/decisions.h"

#include <array>
#include <string>

#include "gtest/gtest.h"
#include "request/internal_commands.h"
#include "resp/reply_writer.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint64_t kDecideUntilMs = 1'700'000'000'000;

// What stands in the decision when somebody has written `what` at `now_ms`.
std::string ReplyToDecide(std::string_view what, uint64_t now_ms,
                          const ValueView* value = nullptr) {
  const std::string name = NameOfDecision(kDecideUntilMs, {7, 5}, 9);
  const std::array<std::string_view, 3> args = {"_decide", name, what};
  Call call;
  call.now_ms = now_ms;
  std::string reply;
  ReplyWriter writer(&reply, 2);
  const Change change = DecideRow().write(value, args, call, writer);
  EXPECT_EQ(change.what == Change::What::kNone, value != nullptr);
  return reply;
}

TEST(Decisions, AreNamedByWhenTheyEnd) {
  EXPECT_EQ(DecideUntilMs(NameOfDecision(kDecideUntilMs, {7, 5}, 9)), kDecideUntilMs);
  EXPECT_NE(NameOfDecision(kDecideUntilMs, {7, 5}, 9), NameOfDecision(kDecideUntilMs, {7, 5}, 10));
  for (const char* other :
       {"", "12", "k", "1.2.3", "1.2.3.4.", "-5.1.1.1", "fffffffffffffffff.1.1.1"}) {
    EXPECT_EQ(DecideUntilMs(other), 0U) << other;
  }
}

TEST(Decisions, TellWhetherTheirTransactionQueues) {
  const auto of = [](Dot since, uint64_t time) {
    return RecordKeyOf({1, 1, kOwnDatabase, NameOfDecision(kDecideUntilMs, since, time)});
  };
  EXPECT_TRUE(IsOfQueueing(of({7, kSinceOfQueueing}, 20)));
  EXPECT_FALSE(IsOfQueueing(of({7, 5}, 20)));
  EXPECT_FALSE(IsOfQueueing("k"));
}

TEST(Decisions, AreWrittenOnceAndDoneOnlyInTime) {
  EXPECT_EQ(ReplyToDecide("done", kDecideUntilMs - 1), "$4\r\ndone\r\n");
  EXPECT_EQ(ReplyToDecide("done", kDecideUntilMs), "$7\r\ndropped\r\n");
  EXPECT_EQ(ReplyToDecide("dropped", kDecideUntilMs - 1), "$7\r\ndropped\r\n");
  ValueView stands;
  stands.payload = "dropped";
  EXPECT_EQ(ReplyToDecide("done", kDecideUntilMs - 1, &stands), "$7\r\ndropped\r\n");
  stands.payload = "done";
  EXPECT_EQ(ReplyToDecide("dropped", kDecideUntilMs + 1, &stands), "$4\r\ndone\r\n");
}

TEST(Decisions, AreNeededUntilAllNodesHaveSaidTheyKeepNoPart) {
  const std::array<Peer, 3> members = {1, kSelf, 2};
  Decisions decisions(2);
  decisions.TellPartsFrom(0, 50);
  decisions.OnPartsFrom(1, 40);
  decisions.OnPartsFrom(2, 60);
  EXPECT_EQ(decisions.PartsFromMs(members), 0U) << "a loop has not looked yet";
  decisions.TellPartsFrom(1, 45);
  EXPECT_EQ(decisions.PartsFromMs(members), 40U);
  decisions.OnPartsFrom(1, 70);
  EXPECT_EQ(decisions.PartsFromMs(members), 45U);
  EXPECT_EQ(decisions.own_parts_from_ms(), 45U);
  const std::array<Peer, 4> more = {1, kSelf, 2, 3};
  EXPECT_EQ(decisions.PartsFromMs(more), 0U) << "one has said nothing yet";
}

TEST(Decisions, OfLateAreKnown) {
  Decisions decisions(1);
  decisions.Learn("a", true);
  decisions.Learn("a", false);
  EXPECT_EQ(decisions.Find("a"), true);
  EXPECT_EQ(decisions.Find("b"), std::nullopt);
  for (int i = 0; i < 4096; ++i) decisions.Learn(std::to_string(i), false);
  EXPECT_EQ(decisions.Find("a"), std::nullopt) << "what is known takes no more and more memory";
  EXPECT_EQ(decisions.Find("4095"), false);
}

}  // namespace
}  // namespace kindred
