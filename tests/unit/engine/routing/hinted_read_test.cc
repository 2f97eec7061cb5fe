#include "routing/hinted_read.h"

#include <gtest/gtest.h>

#include "tests/fixtures/group_fixture.h"

namespace kindred {
namespace {

constexpr Peer kReplica = 1, kFallback = 2, kOtherFallback = 3, kStranger = 4;
constexpr uint64_t kUntilMs = 100;

HintedRead ReadOfTwo() {
  FallbackNodes with;
  with.replicas.push_back(kReplica);
  with.others.push_back(kFallback);
  with.others.push_back(kOtherFallback);
  return {with, 2, kUntilMs};
}

TEST(HintedRead, WaitsForAllAsLongAsThereIsTime) {
  HintedRead read = ReadOfTwo();
  read.Add(kReplica, StringRecord("old", 1));
  read.Add(kFallback, {});
  EXPECT_FALSE(read.Enough(kUntilMs - 1));
  EXPECT_TRUE(read.Enough(kUntilMs));
  read.Add(kOtherFallback, StringRecord("new", 2));
  EXPECT_TRUE(read.Enough(0));
  EXPECT_EQ(Newest(read.merged())->payload, "new");
}

TEST(HintedRead, CountsWhoWasAskedOnce) {
  HintedRead read = ReadOfTwo();
  for (Peer from : {kFallback, kFallback, kStranger}) read.Add(from, {});
  EXPECT_FALSE(read.Enough(kUntilMs));
}

TEST(HintedRead, OnlyAReplicaCanSayThatAKeyIsMissing) {
  HintedRead read = ReadOfTwo();
  for (Peer from : {kFallback, kOtherFallback}) read.Add(from, {});
  EXPECT_FALSE(read.is_known());
  read.Add(kReplica, {});
  EXPECT_TRUE(read.is_known());
}

}  // namespace
}  // namespace kindred
