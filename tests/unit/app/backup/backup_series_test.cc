#include "backup/backup_series.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

TEST(BackupSeries, AClusterIsKnownByAnyOfItsNodes) {
  const auto cluster =
      ClusterIdentity::FromInfo("node_id:a\r\nnode0:id=a,addr=x:1\r\nnode1:id=b,addr=y:1\r\n");
  EXPECT_EQ(OwnerOfSeries({{"b", "c"}, "7"}, cluster), SeriesOwner::kThisCluster);
  EXPECT_EQ(OwnerOfSeries({{"c", "d"}, "7"}, cluster), SeriesOwner::kAnotherCluster);
}

TEST(BackupSeries, ARestoredClusterContinuesItUnlessTheOriginalHas) {
  const ClusterIdentity cluster{.nodes = {"new"}, .restored = {"7"}};
  EXPECT_EQ(OwnerOfSeries({{"old"}, "7"}, cluster), SeriesOwner::kThisCluster);
  EXPECT_EQ(OwnerOfSeries({{"old"}, "8"}, cluster), SeriesOwner::kAnotherCluster);
}

TEST(BackupSeries, OneOfAnOlderReleaseGoesOnAfterAnUpgradeButNotAfterAReinstallation) {
  const SeriesEnd unnamed{{}, "7", 1000};
  ClusterIdentity cluster{.nodes = {"a"}};
  EXPECT_EQ(OwnerOfSeries(unnamed, cluster), SeriesOwner::kProbablyThisCluster);
  cluster.is_finalized = true;
  EXPECT_EQ(OwnerOfSeries(unnamed, cluster), SeriesOwner::kAnotherCluster);
  cluster.last_backup_s = 1000;
  EXPECT_EQ(OwnerOfSeries(unnamed, cluster), SeriesOwner::kProbablyThisCluster);
}

}  // namespace
}  // namespace kindred
