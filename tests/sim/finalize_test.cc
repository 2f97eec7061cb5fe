// An upgrade can be taken back until it is finalized (cluster/members_finalize.cc).
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "store/keys.h"
#include "tests/sim/operator.h"
#include "tests/sim/sabotage.h"

namespace kindred {
namespace {

// Three members whose upgrade is not finalized, and the new node 3.
class UpgradedCluster : public Operator {
 public:
  UpgradedCluster(uint64_t seed, const Rules& rules)
      : Operator(seed, Operator::Servers(3, rules, /*joiner=*/true)) {
    for (size_t node = 0; node < 4; ++node) world().CrashNode(node);
    for (size_t node = 0; node < 3; ++node) {
      Batch batch;
      batch.Delete(Column::kMeta, std::string(kFinalizedFormatKey));
      world().node(node).store().Commit(std::move(batch));
      world().node(node).store().Sync();
    }
    for (size_t node = 0; node < 4; ++node) world().StartNode(node);
    Wait(2);
  }

  Shared& shared(size_t node) { return world().node(node).shared(); }
  std::string Finalize(size_t node) { return Change(node, {"finalize"}).value_or("no answer"); }
  bool Joins(size_t node, size_t members) {
    for (int tries = 0; tries < 10 && !IsMember(node); ++tries) {
      Join(node, 0);
      Wait(1);
    }
    return WaitUntil([&] { return IsHealthy(0, members); }, 30);
  }
  // What the four disks hold a little later, such as "666-".
  std::string Formats() {
    Wait(2);
    std::string formats;
    for (size_t node = 0; node < 4; ++node) {
      std::string format;
      const Found found =
          world().node(node).store().Load(Column::kMeta, kFinalizedFormatKey, &format);
      formats += found == Found::kFound ? format : "-";
    }
    return formats;
  }
  std::string UnlessFormatsAre(const std::string& wanted) {
    const std::string formats = Formats();
    return formats == wanted ? "" : "the formats are " + formats;
  }
  std::string UnlessRefusedFor(const std::string& reason, size_t node) {
    const std::string why = Finalize(0);
    if (!why.ends_with(reason + IdOf(node).substr(0, 8))) return "the refusal is '" + why + "'";
    return UnlessFormatsAre("----");
  }
};

TEST(Finalize, IsIdempotentAndSurvivesACrashOfAll) {
  UpgradedCluster cluster(1, {});
  EXPECT_EQ(cluster.Formats(), "----");
  EXPECT_EQ(cluster.Finalize(1), "");
  for (size_t node = 0; node < 3; ++node) cluster.world().CrashNode(node);
  for (size_t node = 0; node < 3; ++node) cluster.world().StartNode(node);
  EXPECT_EQ(cluster.Formats(), "666-");
  cluster.world().CrashNode(1);
  cluster.Wait(2);
  EXPECT_EQ(cluster.Finalize(0), "");
}

TEST(Finalize, ANewNodeStoresItOnlyOnceItHoldsKeys) {
  UpgradedCluster cluster(1, {});
  EXPECT_TRUE(cluster.shared(3).cluster().is_finalized());
  EXPECT_EQ(cluster.Finalize(3), "");
  EXPECT_EQ(cluster.Formats(), "----");
  EXPECT_EQ(cluster.Ask(3, {"set", "key", "value"}), "+OK\r\n");
  EXPECT_EQ(cluster.Formats(), "---6");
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
    cluster.shared(0).cluster().OnPeerVersion(cluster.IdOf(2), kOldestMessageVersion);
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
    if (std::string wrong = cluster.UnlessFormatsAre("66--"); !wrong.empty()) return wrong;
    cluster.world().StartNode(2);
    cluster.Wait(2);
    return cluster.Joins(3, 4) ? cluster.UnlessFormatsAre("6666") : "it has not joined";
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
    if (cluster.shared(3).cluster().is_finalized()) return "the joiner counts as finalized";
    return cluster.UnlessFormatsAre("----");
  };
  EXPECT_TRUE(IsCaughtWithin(2, &Rules::only_founders_finalize, run));
}

TEST(FinalizeSabotage, ThePreviousReleaseIsRefusedOnlyAfterwards) {
  const auto run = [](uint64_t seed, const Rules& rules) -> std::string {
    UpgradedCluster cluster(seed, rules);
    const auto admits = [&](size_t node) {
      return cluster.shared(node).guard().AdmitVersion(kOldestMessageVersion).empty();
    };
    if (!admits(1) || !admits(3)) return "it is refused too early";
    if (std::string why = cluster.Finalize(0); !why.empty()) return why;
    cluster.Wait(1);
    return admits(1) ? "it is still admitted" : "";
  };
  EXPECT_TRUE(IsCaughtWithin(2, &Rules::refuse_old_release, run));
}

}  // namespace
}  // namespace kindred
