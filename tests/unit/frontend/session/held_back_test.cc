// What clients hear while a script is stuck (script/slow_scripts.h), and while replicas are lacking
// (state/min_replicas.h).
#include <memory>
#include <string>

#include "tests/fixtures/session_world.h"

namespace kindred {
namespace {

class HeldBackTest : public testing::Test, protected World {
 protected:
  // A script has run for so long, and goes on.
  void RunFor(uint64_t ms, bool has_keys, std::vector<std::string> fcall = {}) {
    running_ = shared_.slow_scripts().Begin(now_, has_keys, std::move(fcall));
    now_ += ms;
  }
  bool Answers(const std::string& command, const std::string& beginning) {
    return Say(command + "\r\n").starts_with(beginning);
  }
  void Set(const std::string& option) { ASSERT_TRUE(Answers("CONFIG SET " + option, "+OK")); }

  std::shared_ptr<SlowScripts::Running> running_;
};

TEST_F(HeldBackTest, ByDefaultNoScriptMakesTheNodeBusy) {
  RunFor(60'000, false);
  EXPECT_TRUE(Answers("PING", "+PONG"));
}

TEST_F(HeldBackTest, NorDoesOneThatHasKeys) {
  Set("busy-reply-threshold 10");
  RunFor(60'000, true);
  EXPECT_TRUE(Answers("PING", "+PONG"));
}

TEST_F(HeldBackTest, OneWithoutDoesFromTheLoweredThresholdUntilItIsKilled) {
  Set("busy-reply-threshold 10");
  RunFor(9, false);
  EXPECT_TRUE(Answers("GET k", "$-1"));
  ++now_;
  EXPECT_TRUE(Answers("GET k", "-BUSY"));
  EXPECT_TRUE(Answers("FUNCTION KILL", "-BUSY"));
  EXPECT_TRUE(Answers("MULTI\r\nEXEC", "+OK\r\n-EXECABORT Transaction discarded because of: BUSY"));
  EXPECT_TRUE(Answers("SCRIPT KILL\r\nPING", "+OK\r\n+PONG"));
}

TEST_F(HeldBackTest, AFunctionIsKilledAsOne) {
  Set("busy-reply-threshold 10");
  RunFor(10, false, {"fcall", "spin", "0"});
  EXPECT_NE(Say("SCRIPT KILL\r\n").find("only call FUNCTION KILL"), std::string::npos);
  EXPECT_TRUE(Answers("FUNCTION KILL\r\nPING", "+OK\r\n+PONG"));
}

TEST_F(HeldBackTest, WithoutReplicasOnlyWritesAreRefused) {
  Set("min-replicas-to-write 1");
  for (const char* write : {"SET k v", "DEL k", "FLUSHALL", "EVAL \"#!lua\\nreturn 1\" 0",
                            "EVAL \"return redis.call('set', 'k', 1)\" 0"}) {
    EXPECT_TRUE(Answers(write, "-NOREPLICAS")) << write;
  }
  EXPECT_TRUE(Answers("GET k", "$-1"));
  EXPECT_TRUE(Answers("EVAL \"return redis.call('exists', 'k')\" 0", ":0"));
  Set("min-replicas-to-write 0");
  EXPECT_TRUE(Answers("SET k v", "+OK"));
}

TEST_F(HeldBackTest, ATransactionIsRefusedThatWasQueuedWhileThereWereEnough) {
  EXPECT_TRUE(Answers("MULTI\r\nSET k v", "+OK\r\n+QUEUED"));
  shared_.min_replicas().Set(1);
  EXPECT_TRUE(Answers("EXEC", "-EXECABORT Transaction discarded because of: NOREPLICAS"));
}

}  // namespace
}  // namespace kindred
