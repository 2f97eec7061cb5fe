#include "clients/remote_redirects.h"

#include <gtest/gtest.h>

#include "clients/clients.h"

namespace kindred {
namespace {

using TargetIds = std::vector<uint64_t>;

class RemoteRedirects : public testing::Test {
 protected:
  static constexpr Peer kPeer = 2;

  RemoteRedirects() { sender_.AddTarget(7, kPeer); }

  // As "target: key key", with * for all keys.
  std::string Sent(uint64_t now_ms) {
    std::string text;
    for (const auto& [peer, batch] : sender_.TakeBatches(now_ms)) {
      const NoticesByTarget decoded = DecodeRedirectBatch(batch).value_or(NoticesByTarget());
      for (const auto& [target, notices] : decoded) {
        text += std::to_string(target) + ":";
        for (const KeysChanged& notice : notices) text += notice.all ? " *" : " " + notice.keys[0];
      }
    }
    return text;
  }

  RedirectSender sender_;
};

TEST_F(RemoteRedirects, NoticesGatherWhileABatchIsInFlight) {
  EXPECT_EQ(Sent(0), "7:");
  sender_.Post(7, {.keys = {"a"}});
  sender_.Post(7, {.keys = {"b"}});
  EXPECT_EQ(Sent(1), "");
  EXPECT_EQ(sender_.OnAnswer(kPeer, "", true), TargetIds());
  EXPECT_EQ(Sent(2), "7: a b");
  EXPECT_EQ(sender_.OnAnswer(kPeer, "\7", true), TargetIds{7});
  EXPECT_FALSE(sender_.Post(7, {.keys = {"c"}}));
  EXPECT_TRUE(sender_.empty());
}

TEST_F(RemoteRedirects, ALostBatchIsFollowedByAFlushUntilTheNodeHasLeft) {
  EXPECT_EQ(Sent(0), "7:");
  EXPECT_EQ(sender_.OnAnswer(kPeer, std::nullopt, true), TargetIds{7});
  EXPECT_EQ(Sent(1), "");
  EXPECT_EQ(Sent(kRedirectHeartbeatMs), "7: *");
  EXPECT_EQ(sender_.OnAnswer(kPeer, std::nullopt, false), TargetIds{7});
  EXPECT_TRUE(sender_.empty());
}

TEST_F(RemoteRedirects, TooManyNoticesBecomeAFlush) {
  for (int i = 0; i < 3; ++i)
    sender_.Post(7, {.keys = {std::string(RedirectSender::kWaitingBytesMax / 2, 'k')}});
  EXPECT_EQ(Sent(0), "7: *");
}

TEST_F(RemoteRedirects, ATruncatedBatchIsRefused) {
  EXPECT_TRUE(DecodeRedirectBatch("\7\1\1\1k").has_value());
  for (const char* batch : {"\7", "\7\1\1\2k", "\7\xff\xff\xff\xff\xff\x7f"})
    EXPECT_FALSE(DecodeRedirectBatch(batch).has_value());
}

TEST_F(RemoteRedirects, ATargetIsFlushedUntilASilentSenderMustHaveGivenUp) {
  RedirectWatchdog watchdog;
  watchdog.OnHeard(kPeer, 7, 0);
  std::vector<uint64_t> times;
  for (uint64_t now_ms = 0; now_ms < 20'000; now_ms += 100) {
    if (!watchdog.TakeStale([](Peer) { return true; }, 1000, now_ms).empty())
      times.push_back(now_ms);
  }
  EXPECT_EQ(times, (std::vector<uint64_t>{2500, 3500, 4500, 5500, 6500, 7500, 8500}));
}

TEST(ClientIds, LeaveRoomBelowWhatADoubleHoldsExactly) {
  EXPECT_GT(FirstClientId(0), UINT32_MAX);
  EXPECT_LT(FirstClientId(UINT64_MAX) + (uint64_t{1} << 51), uint64_t{1} << 53);
}

}  // namespace
}  // namespace kindred
