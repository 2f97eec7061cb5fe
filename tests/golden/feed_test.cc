// A reader of the feeds of changed keys. The primary of `k` is A.
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/random.h"
#include "node/feed_reading.h"
#include "node/shared.h"
#include "tests/golden/command_cluster.h"

namespace kindred {
namespace {

using FedNames = std::set<std::string>;

class FeedStory : public CommandCluster {
 public:
  explicit FeedStory(const Rules& rules = {}) : CommandCluster({.rules = rules}) {
    atomicity = Atomicity::kAuto;
    Run(0, {"set", "k", "0"});
    Read({0, 1, 2});
    Pass(40'000);
  }

  // The first of `heard` joins the answers.
  std::optional<FeedPage> Read(const std::vector<size_t>& heard, bool is_final = false) {
    const FeedRead read{*FeedRead::ParseCursor(cursor_), is_final, 1000};
    Shared& home = nodes.node(heard.front()).shared();
    std::map<Peer, std::string> answers;
    for (const size_t node : heard) {
      answers[node == heard.front() ? kSelf : home.cluster().PeerOf(nodes.id(node))] =
          ReadOwnFeed(nodes.node(node).shared(), read, nodes.now_ms());
    }
    std::optional<FeedPage> page = JoinFeeds(home, read, answers, nodes.now_ms());
    if (page.has_value()) cursor_ = page->cursor;
    return page;
  }

  FedNames Names(const std::vector<size_t>& heard, bool is_final = false) {
    const FeedPage page = Read(heard, is_final).value();
    FedNames names;
    for (const auto& [db, name] : page.keys) names.insert(name);
    return names;
  }

  void Pass(int ms) {
    for (int i = 0; i < ms; i += 100) nodes.Tick(100);
  }

  void Restart(size_t node) {
    nodes.Crash(node);
    nodes.Restart(node);
    Pass(1000);
  }

 private:
  std::string cursor_ = "0";
};

TEST(Feed, TellsEachChangeOnceAndNoReads) {
  FeedStory story;
  story.Run(1, {"set", "a", "1"});
  story.Run(2, {"del", "k"});
  story.Run(0, {"get", "b"});
  story.Pass(1000);
  EXPECT_EQ(story.Names({0, 1, 2}), (FedNames{"a", "k"}));
  EXPECT_EQ(story.Names({0, 1, 2}), FedNames());
}

TEST(Feed, TellsOfAWriteAgainWhenAQuorumReadIsSureToFindIt) {
  for (const bool has_rule : {true, false}) {
    FeedStory story({.feed_until_settled = has_rule});
    story.nodes.Cut(0, 2);
    story.nodes.HoldSync(0);
    const auto set = story.Start(0, {"set", "k", "1"});
    story.nodes.RunUntilQuiet();
    EXPECT_EQ(story.Names({1, 2}), FedNames{"k"});
    EXPECT_EQ(story.Names({1, 2}), FedNames());
    story.nodes.Sync(0);
    EXPECT_EQ(story.Await(set), "+OK\r\n");
    story.nodes.Cut(1, 2);
    story.Pass(500);
    EXPECT_EQ(story.Names({1, 2}).contains("k"), has_rule);
  }
}

TEST(Feed, AFinalReadTellsOfATransactionThatTheReplicasDoNotShowYet) {
  for (const bool has_rule : {true, false}) {
    FeedStory story({.feed_undecided = has_rule});
    const auto mset = story.Start(0, {"mset", "k", "1", "a", "1", "b", "1", "c", "1"});
    story.nodes.LoseIf([](const SmallCluster::Flying& each) { return each.message.Is<Verdict>(); });
    EXPECT_EQ(story.Await(mset), "+OK\r\n");
    EXPECT_EQ(story.Names({1, 2}, /*is_final=*/true).size() == 4, has_rule);
  }
}

TEST(Feed, HasAGapOnlyIfTheFeedsOfAMajorityAreInDoubt) {
  for (const bool has_rule : {true, false}) {
    FeedStory story({.feed_majority = has_rule});
    EXPECT_FALSE(story.Read({1, 2})->has_gap);
    EXPECT_FALSE(story.Read({1}).has_value());
    story.Restart(0);
    EXPECT_FALSE(story.Read({0, 1, 2})->has_gap);
    EXPECT_EQ(story.Read({0, 1})->is_gap_open, has_rule);
    story.Restart(1);
    EXPECT_EQ(story.Read({0, 1, 2})->has_gap, has_rule);
    EXPECT_FALSE(story.Read({0, 1, 2})->has_gap);
    story.Pass(31'000);
    story.Restart(2);
    EXPECT_FALSE(story.Read({0, 1, 2})->has_gap);
  }
}

TEST(Feed, AFlushIsAGap) {
  FeedStory story;
  EXPECT_EQ(story.Run(0, {"flushall"}), "+OK\r\n");
  EXPECT_TRUE(story.Read({1, 2})->has_gap);
}

// Keeps a copy of a few keys, as an export does.
class FeedFollower {
 public:
  FeedFollower(FeedStory& story, const std::vector<std::string>& keys)
      : story_(story), keys_(keys), due_(keys.begin(), keys.end()) {}

  void Step(const std::vector<size_t>& heard, bool is_final) {
    if (const auto page = story_.Read(heard, is_final)) {
      if (page->has_gap) due_.insert(keys_.begin(), keys_.end());
      for (const auto& [db, name] : page->keys) due_.insert(name);
    }
    std::erase_if(due_, [&](const std::string& key) {
      copy[key] = story_.Run(heard.front(), {"get", key});
      return copy[key].starts_with('$');
    });
  }

  std::map<std::string, std::string> copy;

 private:
  FeedStory& story_;
  const std::vector<std::string>& keys_;
  FedNames due_;
};

// Returns the keys whose last write was acknowledged, and is not in the copy.
FedNames MissedUnderFaults(uint64_t seed, const Rules& rules) {
  const std::vector<std::string> keys = {"k", "a", "b", "c", "d", "e"};
  Random random(seed);
  FeedStory story(rules);
  FeedFollower follower(story, keys);
  std::map<std::string, std::string> acknowledged;
  FedNames unsure;
  for (int step = 0; step < 40; ++step) {
    const size_t node = random.Below(3), other = (node + 1 + random.Below(2)) % 3;
    const uint64_t what = random.Below(10);
    if (what < 5) {
      const std::string &key = keys[random.Below(3)], &second = keys[3 + random.Below(3)];
      const std::string value = std::to_string(10 + step);
      const bool is_done =
          story.Run(node, what < 3 ? CommandCluster::Words{"set", key, value}
                                   : CommandCluster::Words{"mset", key, value, second, value}) ==
          "+OK\r\n";
      for (const std::string& each : what < 3 ? FedNames{key} : FedNames{key, second}) {
        acknowledged[each] = "$2\r\n" + value + "\r\n";
        if (!is_done) unsure.insert(each);
      }
    } else if (what < 7) {
      follower.Step({node, other}, /*is_final=*/false);
    } else if (what == 7) {
      story.Restart(node);
    } else {
      story.nodes.Heal();
      if (what == 8) story.nodes.Cut(node, other);
    }
  }
  story.nodes.Heal();
  story.Pass(1000);
  follower.Step({0, 1 + random.Below(2)}, /*is_final=*/true);
  FedNames missed;
  for (const auto& [key, value] : acknowledged) {
    if (!unsure.contains(key) && follower.copy[key] != value) missed.insert(key);
  }
  return missed;
}

TEST(Feed, AFollowerGetsEveryAcknowledgedWriteUnderCutsAndRestarts) {
  bool is_caught = false;
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    EXPECT_EQ(MissedUnderFaults(seed, {}), FedNames()) << seed;
    is_caught = is_caught || !MissedUnderFaults(seed, {.feed_majority = false}).empty();
  }
  EXPECT_TRUE(is_caught);
}

}  // namespace
}  // namespace kindred
