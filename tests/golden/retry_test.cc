// A story for each rule of docs/internals/retries.md, told with the rule and without it. The client
// is at B, and the primary of `k` is A. Each story returns the client's reply and the key's value.
#include <gtest/gtest.h>

#include <string>

#include "tests/golden/command_cluster.h"

namespace kindred {
namespace {

class RetryStory : public CommandCluster {
 public:
  static constexpr size_t kPrimary = 0, kClient = 1, kThird = 2;

  explicit RetryStory(const Rules& rules, const Words& first = {"set", "k", "0"})
      : CommandCluster({.settles = true, .rules = rules}) {
    Run(kPrimary, first);
  }

  Answer Send(const Words& args) { return Start(kClient, args, 60'000); }
  // The primary and the third node finish it, and the client's node hears nothing of that.
  Answer RunUnheard(const Words& args, size_t at = kClient) {
    Answer answer = Start(at, args, 60'000);
    nodes.Deliver(kClient, kPrimary);
    for (int round = 0; round < 4; ++round) {
      nodes.Deliver(kPrimary, kThird);
      nodes.Deliver(kThird, kPrimary);
    }
    nodes.Lose(kPrimary, kClient);
    return answer;
  }
  void Pass(uint64_t ms) {
    for (uint64_t passed = 0; passed < ms; passed += 10) nodes.Tick(10);
  }
  std::string End(const Answer& answer) {
    const std::string reply = Shown(Await(answer));
    return reply + ", k is " + Shown(Run(kClient, {"get", "k"}));
  }
  std::string EndByCrash(const Answer& answer) {
    nodes.Crash(kPrimary);
    return End(answer);
  }

 private:
  static std::string Shown(const std::string& reply) {
    if (reply.ends_with("may still take effect\r\n")) return "unknown";
    if (reply.ends_with("nothing was done\r\n")) return "refused";
    if (reply.starts_with("$-1")) return "nil";
    const size_t from = reply.starts_with('$') ? reply.find('\n') + 1 : 1;
    return reply.substr(from, reply.size() - 2 - from);
  }
};

TEST(Retry, GetsTheRecordedReply) {
  const auto tell = [](const Rules& rules) {
    RetryStory story(rules);
    return story.EndByCrash(story.RunUnheard({"incr", "k"}));
  };
  EXPECT_EQ(tell({}), "1, k is 1");
  EXPECT_EQ(tell({.retry_writes = false}), "unknown, k is 1");
  EXPECT_EQ(tell({.keep_request_id = false}), "2, k is 2");
}

TEST(Retry, FindsAWriteOfAPrimaryWhoseClockWasBehind) {
  const auto tell = [](const Rules& rules) {
    RetryStory story(rules);
    const uint64_t now_ms = story.nodes.now_ms();
    story.nodes.node(RetryStory::kClient).shared().clock().Hear(TimeOfMs(now_ms + 500), now_ms);
    return story.EndByCrash(story.RunUnheard({"incr", "k"}));
  };
  EXPECT_EQ(tell({}), "1, k is 1");
  EXPECT_EQ(tell({.hear_requests = false}), "2, k is 2");
}

TEST(Retry, FindsItsRecordBehindLaterWrites) {
  const auto tell = [](const Rules& rules) {
    RetryStory story(rules);
    const auto answer = story.RunUnheard({"incr", "k"});
    story.RunUnheard({"incrby", "k", "10"}, RetryStory::kPrimary);
    return story.EndByCrash(answer);
  };
  EXPECT_EQ(tell({}), "1, k is 11");
  EXPECT_EQ(tell({.inherit_completions = false}), "12, k is 12");
}

TEST(Retry, IsNotRunIfAllThatHadItsRecordHaveCrashed) {
  const auto tell = [](const Rules& rules) {
    RetryStory story(rules);
    const auto answer = story.RunUnheard({"incr", "k"});
    story.nodes.Crash(RetryStory::kThird);
    story.nodes.Restart(RetryStory::kThird);
    story.nodes.RunUntilQuiet();
    return story.EndByCrash(answer);
  };
  EXPECT_EQ(tell({}), "unknown, k is 1");
  EXPECT_EQ(tell({.heed_horizon = false}), "2, k is 2");
}

TEST(Retry, IsNotRunIfItsTombstoneWasCollected) {
  const auto tell = [](const Rules& rules) {
    RetryStory story(rules, {"rpush", "k", "job"});
    const auto answer = story.RunUnheard({"lpop", "k"});
    story.Run(RetryStory::kClient, {"llen", "k"});  // which repairs its replica
    story.Pass(8000);
    EXPECT_EQ(story.nodes.node(RetryStory::kThird).StoredRecord("k"), "");
    return story.EndByCrash(answer);
  };
  EXPECT_EQ(tell({}), "unknown, k is nil");
  EXPECT_EQ(tell({.heed_collected = false}), "nil, k is nil");
}

TEST(Retry, CommitsAWriteThatOnlyOneReplicaHas) {
  const auto tell = [](const Rules& rules) {
    RetryStory story(rules);
    const auto answer = story.Send({"incr", "k"});
    story.nodes.Deliver(RetryStory::kClient, RetryStory::kPrimary);
    story.nodes.Deliver(RetryStory::kPrimary, RetryStory::kThird);
    story.nodes.Crash(RetryStory::kPrimary);
    EXPECT_EQ(story.Await(answer), ":1\r\n");
    return story.nodes.node(RetryStory::kClient).StoredRecord("k") ==
           story.nodes.node(RetryStory::kThird).StoredRecord("k");
  };
  EXPECT_TRUE(tell({}));
  EXPECT_FALSE(tell({.commit_replays = false}));
}

TEST(Retry, ThatChangesNothingStillEndsTheFirstAttempt) {
  const auto tell = [](const Rules& rules) {
    RetryStory story(rules, {"set", "k", "old", "px", "500"});
    story.nodes.Pause(RetryStory::kPrimary);
    const auto answer = story.Send({"setnx", "k", "new"});
    story.Pass(550);
    story.nodes.Resume(RetryStory::kPrimary);
    story.Pass(500);
    return story.End(answer);
  };
  EXPECT_EQ(tell({}), "0, k is nil");
  EXPECT_EQ(tell({.record_retries = false}), "0, k is new");
}

TEST(Retry, OutweighsALateAnswerThatWasNotRecorded) {
  const auto tell = [](const Rules& rules) {
    RetryStory story(rules, {"set", "k", "old", "px", "50"});
    const auto answer = story.RunUnheard({"setnx", "k", "new"});
    const Forwarded late{story.Arrived<Forward>().back().id, Outcome::kDone, ":0\r\n"};
    story.Pass(100);
    story.nodes.Crash(RetryStory::kPrimary);
    story.nodes.node(RetryStory::kClient)
        .OnAnswerMessage(RetryStory::kPrimary, late, story.nodes.now_ms());
    story.Pass(500);
    return story.End(answer);
  };
  EXPECT_EQ(tell({}), "1, k is new");
  EXPECT_EQ(tell({.ignore_unrecorded = false}), "0, k is new");
}

TEST(Retry, IsNotRunIfItsReplyWasTooLongToRecord) {
  const std::string value(kRecordedReplyBytesMax, 'v');
  RetryStory story({}, {"set", "k", value});
  EXPECT_EQ(story.EndByCrash(story.RunUnheard({"getset", "k", "1"})), "unknown, k is 1");
}

}  // namespace
}  // namespace kindred
