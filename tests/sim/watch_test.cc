// A real session watches an absent key, whose write does not reach its node and is then flushed.
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/command_families.h"
#include "session/server.h"
#include "session/session.h"
#include "tests/fixtures/fake_host.h"
#include "tests/sim/operator.h"

namespace kindred {
namespace {

constexpr std::string_view kWatchedExec = "MULTI\r\nINCR {k}count\r\nEXEC\r\n";

// The session is at a replica that is not the primary of `k`.
class WatchStory : public Operator {
 public:
  WatchStory(uint64_t seed, const Rules& rules)
      : Operator(seed, Servers(3, rules)),
        primary(FindPrimary()),
        watcher((primary + 1) % 3),
        node_(world().node(watcher)),
        server_(SessionCommandFamilies(), config_, node_.shared(), host_, {}),
        session_(server_, node_.node(), Face::kPlain,
                 {.client = "127.0.0.1:5", .local = "127.0.0.1:7001", .connection = 1},
                 world().NowMs(watcher)) {
    node_.on_unclaimed_reply = [this](const Outbox::Reply& reply) { replies_.push_back(reply); };
    Wait(0.5);
    Send("WATCH k\r\n");
    EXPECT_EQ(Receive(), "+OK\r\n");
  }

  void Send(std::string_view bytes) {
    const uint64_t now_ms = world().NowMs(watcher);
    const auto turn = [&] {
      session_.BeginTurn();
      for (const Outbox::Reply& reply : std::exchange(replies_, {}))
        session_.OnReply(reply, now_ms);
      if (session_.WantsTicks()) session_.OnTick(now_ms);
      session_.OnBytes(bytes, now_ms);
      session_.StartWaiting(node_.store().durable(), now_ms);
      session_.TakeOutput(node_.store().durable(), &output_);
      session_.TakeNewRequests();
    };
    node_.Serve(turn, now_ms);
  }
  std::string Receive() {
    WaitUntil([this] { return Send({}), session_.Done(); }, 10);
    return std::exchange(output_, {});
  }
  // The reply to EXEC alone.
  std::string Exec() {
    Send(kWatchedExec);
    return Receive().substr(std::string_view("+OK\r\n+QUEUED\r\n").size());
  }

  const size_t primary, watcher;

 private:
  size_t FindPrimary() {
    size_t node = 0;
    while (world().node(node).node().RouteOf("k") != kSelf) ++node;
    return node;
  }

  TestNode& node_;
  Config config_;
  FakeHost host_;
  Server server_;
  Session session_;
  std::vector<Outbox::Reply> replies_;
  std::string output_;
};

// The node is back before the flush, or after it.
std::string ExecAfterMissedWrite(uint64_t seed, const Rules& rules, bool sees_flush) {
  Rules unrepaired = rules;
  unrepaired.mend_differences = false;  // A repair may come too late.
  WatchStory story(seed, unrepaired);
  story.SetCut({story.watcher}, story.AllBut({story.watcher}), true);
  story.Wait(1);
  EXPECT_EQ(story.Ask(story.primary, {"set", "k", "v"}), "+OK\r\n");
  if (sees_flush) story.SetCut({story.watcher}, story.AllBut({story.watcher}), false);
  story.WaitUntil([&] { return !sees_flush || story.view(story.primary).are_all_alive(); }, 5);
  EXPECT_EQ(story.Ask(story.primary, {"flushall"}), "+OK\r\n");
  story.SetCut({story.watcher}, story.AllBut({story.watcher}), false);
  story.Wait(2);
  return story.Exec();
}

// The node takes the EXEC before the flush, and runs it afterwards.
std::string ExecDuringTheHold(uint64_t seed, const Rules& rules) {
  Rules unrepaired = rules;
  unrepaired.mend_differences = false;
  WatchStory story(seed, unrepaired);
  story.SetCut({story.watcher}, story.AllBut({story.watcher}), true);
  story.Wait(1);
  EXPECT_EQ(story.Ask(story.primary, {"set", "k", "v"}), "+OK\r\n");
  story.SetCut({story.watcher}, story.AllBut({story.watcher}), false);
  story.Wait(2);
  World& world = story.world();
  world.Command(story.primary, {"flushall"}, {}, 1000, [](const std::string&) {});
  const Holds& holds = world.node(story.watcher).shared().holds();
  const uint64_t until_us = world.now_us() + Operator::kSecondUs;
  while (holds.flushed_dbs() == 0 && world.now_us() < until_us) world.RunUntil(world.now_us() + 10);
  EXPECT_NE(holds.flushed_dbs(), 0);
  return story.Exec();
}

TEST(Watch, NoticesAFlushedWriteThatItsNodeHasMissed) {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    EXPECT_EQ(ExecAfterMissedWrite(seed, {}, /*sees_flush=*/true), "*-1\r\n");
    EXPECT_EQ(ExecAfterMissedWrite(seed, {}, /*sees_flush=*/false), "*-1\r\n");
    EXPECT_EQ(ExecDuringTheHold(seed, {}), "*-1\r\n");
  }
}

TEST(WatchSabotage, AFlushHidesAMissedWrite) {
  const Rules rules{.watch_flushes = false};
  EXPECT_EQ(ExecAfterMissedWrite(1, rules, /*sees_flush=*/true), "*1\r\n:1\r\n");
  EXPECT_EQ(ExecAfterMissedWrite(1, rules, /*sees_flush=*/false), "*1\r\n:1\r\n");
  EXPECT_EQ(ExecDuringTheHold(1, rules), "*1\r\n:1\r\n");
}

TEST(Watch, OutlastsAFlushOfOtherKeys) {
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    WatchStory story(seed, {});
    EXPECT_EQ(story.Ask(seed % 3, {"set", "other", "v"}), "+OK\r\n");
    EXPECT_EQ(story.Ask(seed % 3, {"flushall"}), "+OK\r\n");
    EXPECT_EQ(story.Exec(), "*1\r\n:1\r\n") << seed;
  }
}

}  // namespace
}  // namespace kindred
