// An upgrade can be taken back until it is finalized (cluster/members_finalize.cc).
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_split.h"
#include "base/upgrade.h"
#include "command/with.h"
#include "message/message_version.h"
#include "tests/sim/sabotage.h"
#include "tests/sim/upgraded_cluster.h"

namespace kindred {
namespace {

TEST(Finalize, IsIdempotentAndSurvivesACrashOfAll) {
  UpgradedCluster cluster(1, {});
  EXPECT_EQ(cluster.Formats(), "----");
  EXPECT_EQ(cluster.Finalize(1), "");
  for (size_t node = 0; node < 3; ++node) cluster.world().CrashNode(node);
  for (size_t node = 0; node < 3; ++node) cluster.world().StartNode(node);
  EXPECT_EQ(cluster.Formats(), "777-");
  cluster.world().CrashNode(1);
  cluster.Wait(2);
  EXPECT_EQ(cluster.Finalize(0), "");
}

TEST(Finalize, ANewNodeUsesTheNewFormatUntilItJoinsAClusterThatDoesNot) {
  UpgradedCluster cluster(1, {});
  const auto bodies = [&] {
    return cluster.world().node(3).store().Scan({Column::kBodies, {}, {}}).size();
  };
  EXPECT_EQ(cluster.shared(3).cluster().data_format(), kFormatAfterFinalize);
  EXPECT_EQ(cluster.Finalize(3), "");
  EXPECT_EQ(cluster.Formats(), "----");
  cluster.Ask(3, {"set", "key", "value"});
  EXPECT_EQ(bodies(), 1u);
  cluster.Ask(3, {"del", "key"});
  ASSERT_TRUE(cluster.Joins(3, 4));
  for (int i = 0; i < 20; ++i) cluster.Ask(3, {"set", std::to_string(i), "value"});
  EXPECT_EQ(bodies(), 0u);
  EXPECT_EQ(cluster.Finalize(3), "");
  cluster.Wait(2);
  EXPECT_GT(bodies(), 0u);
}

TEST(Finalize, AClusterKeepsWhatThePreviousReleaseHasFinalized) {
  UpgradedCluster cluster(1, {}, kFormatOfPreviousRelease);
  ASSERT_TRUE(cluster.Joins(3, 4));
  EXPECT_EQ(cluster.Formats(), "6666");
  for (int i = 0; i < 20; ++i) cluster.Ask(3, {"set", std::to_string(i), "value"});
  for (size_t node : {0, 3}) {
    EXPECT_EQ(cluster.shared(node).cluster().data_format(), kFormatOfPreviousRelease);
    EXPECT_GT(cluster.world().node(node).store().Scan({Column::kBodies, {}, {}}).size(), 0u);
    EXPECT_EQ(cluster.shared(node).guard().AdmitVersion(kMessageVersion - 1), "");
  }
  EXPECT_EQ(cluster.Finalize(3), "");
  EXPECT_EQ(cluster.Formats(), "7777");
}

TEST(Finalize, ThePreviousReleaseIsRefusedUnlessItHasFinalizedTheCluster) {
  UpgradedCluster cluster(1, {});
  EXPECT_TRUE(cluster.shared(1).guard().AdmitVersion(kMessageVersion - 1).ends_with(kHowToUpgrade));
  EXPECT_EQ(cluster.shared(1).guard().AdmitVersion(kMessageVersion), "");
}

TEST(Finalize, ANodeThatWasFinalizedAloneJoinsWithoutFinalizingOthers) {
  UpgradedCluster cluster(1, {});
  cluster.shared(3).cluster().Finalize();
  EXPECT_EQ(cluster.Formats(), "---7");
  EXPECT_TRUE(cluster.Joins(3, 4));
  EXPECT_EQ(cluster.Formats(), "----");
}

TEST(FinalizeSabotage, AMemberThatIsDownMayHaveGoneBack) {
  const auto run = [](uint64_t seed, const Rules& rules) {
    UpgradedCluster cluster(seed, rules);
    cluster.world().CrashNode(2);
    cluster.Wait(2);
    return cluster.UnlessRefusedFor("down or unhealthy: ", 2);
  };
  EXPECT_TRUE(IsCaughtWithin(2, &Rules::finalize_all_up, run));
}

TEST(FinalizeSabotage, AMemberRunsThePreviousRelease) {
  const auto run = [](uint64_t seed, const Rules& rules) {
    UpgradedCluster cluster(seed, rules);
    cluster.shared(0).cluster().OnPeerVersion(cluster.IdOf(2), kMessageVersion - 1);
    cluster.Wait(1);
    return cluster.UnlessRefusedFor("not upgraded: ", 2);
  };
  EXPECT_TRUE(IsCaughtWithin(2, &Rules::finalize_all_upgraded, run));
}

TEST(FinalizeSabotage, NodesThatReturnOrJoinLearnIt) {
  const auto run = [](uint64_t seed, const Rules& rules) -> std::string {
    UpgradedCluster cluster(seed, rules);
    cluster.SetCut({2}, {0, 1}, true);  // too late to be noticed
    if (std::string why = cluster.Finalize(0); !why.empty()) return why;
    cluster.world().CrashNode(2);
    cluster.SetCut({2}, {0, 1}, false);
    if (std::string wrong = cluster.UnlessFormatsAre("77--"); !wrong.empty()) return wrong;
    cluster.world().StartNode(2);
    cluster.Wait(2);
    return cluster.Joins(3, 4) ? cluster.UnlessFormatsAre("7777") : "it has not joined";
  };
  EXPECT_TRUE(IsCaughtWithin(2, &Rules::learn_finalized, run));
}

TEST(FinalizeSabotage, NewNodesThatJoinOrReplaceCanGoBack) {
  const auto run = [](uint64_t seed, const Rules& rules) -> std::string {
    UpgradedCluster cluster(seed, rules);
    cluster.Wipe(2);
    cluster.world().StartNode(2);
    cluster.Wait(2);
    if (!cluster.Joins(2, 3) || !cluster.Joins(3, 4)) return "they have not joined";
    if (cluster.shared(3).cluster().data_format() > kFormatBeforeFinalize)
      return "the joiner counts as finalized";
    return cluster.UnlessFormatsAre("----");
  };
  EXPECT_TRUE(IsCaughtWithin(2, &Rules::only_founders_finalize, run));
}

TEST(FinalizeSabotage, ThePreviousReleaseIsRefusedOnlyAfterwards) {
  const auto run = [](uint64_t seed, const Rules& rules) -> std::string {
    UpgradedCluster cluster(seed, rules, kFormatOfPreviousRelease);
    const auto admits = [&](size_t node) {
      return cluster.shared(node).guard().AdmitVersion(kMessageVersion - 1).empty();
    };
    if (!admits(1) || !admits(3)) return "it is refused too early";
    if (std::string why = cluster.Finalize(0); !why.empty()) return why;
    cluster.Wait(1);
    return admits(1) ? "it is still admitted" : "";
  };
  EXPECT_TRUE(IsCaughtWithin(2, &Rules::refuse_old_release, run));
}

// Reads `read`, and then writes `written` with that token, after `between`.
std::string WriteWithTokenOf(UpgradedCluster& cluster, const std::string& read,
                             const std::string& written, const std::function<void()>& between) {
  const std::string reply = cluster.Ask(0, {"siblings", read});
  const std::vector<std::string> lines = absl::StrSplit(reply, "\r\n");
  const std::string_view with[] = {"with", "context", lines.at(2), "set"};
  Consistency consistency;
  EXPECT_TRUE(ParseWith(with, &consistency).ok()) << reply;
  between();
  return cluster.Ask(1, {"set", written, "blind"}, consistency);
}

TEST(FinalizeSabotage, NoTokenOfAnotherKeyReplacesAValueAfterwards) {
  for (const bool is_read_before : {false, true}) {
    const auto run = [&](uint64_t seed, const Rules& rules) -> std::string {
      UpgradedCluster cluster(seed, rules);
      for (const char* key : {"{k}a", "{k}b"}) cluster.Ask(0, {"set", key, "unseen"});
      const auto finalize = [&] {
        EXPECT_EQ(cluster.Finalize(0), "");
        cluster.Wait(1);
      };
      EXPECT_EQ(WriteWithTokenOf(cluster, "{k}b", "{k}b", [] {}), "+OK\r\n");
      if (!is_read_before) finalize();
      WriteWithTokenOf(cluster, "{k}b", "{k}a", finalize);
      EXPECT_EQ(WriteWithTokenOf(cluster, "{k}b", "{k}b", [] {}), "+OK\r\n");
      const std::string siblings = cluster.Ask(2, {"siblings", "{k}a"});
      return siblings.find("unseen") == std::string::npos ? "the unseen value is lost" : "";
    };
    EXPECT_TRUE(IsCaughtWithin(2, &Rules::check_token_key, run));
  }
}

}  // namespace
}  // namespace kindred
