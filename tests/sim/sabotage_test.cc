// The simulator has to notice what it is there for: each rule that is left out is caught within a
// bounded number of seeds. A variant that is no longer caught means that a checker sleeps, or that
// the faults have become too mild.
#include "tests/sim/sabotage.h"

#include <string>

#include "gtest/gtest.h"
#include "tests/sim/run.h"
#include "tests/sim/seeds.h"
#include "tests/sim/variants.h"

namespace kindred {
namespace {

struct Variant {
  std::string rule;
  bool duels;
  uint64_t seeds_max;
  uint32_t replicas = 3;  // fewer, where the other replicas would nearly always hide the loss
};

class Sabotage : public testing::TestWithParam<Variant> {};

TEST_P(Sabotage, IsCaught) {
  WorldOptions options;
  options.duels = GetParam().duels;
  options.replicas = GetParam().replicas;
  ASSERT_TRUE(LeaveOut(GetParam().rule, &options));
  const WorldOptions control = PutBack(GetParam().rule, options);
  EXPECT_TRUE(IsCaughtWithin(GetParam().seeds_max, [&](uint64_t seed, bool has_rule) {
    const RunResult result = RunSeed(seed, has_rule ? control : options);
    return has_rule ? result.Failure() + result.undecided : result.violation;
  }));
}

TEST(SabotageSearch, NeedsSeveralSeedsThatPassWithTheRule) {
  const auto is_caught = [](uint64_t seeds, uint64_t always_failing) {
    return IsCaughtWithin(seeds, [=](uint64_t seed, bool has_rule) {
      return seed == always_failing || (seed % 3 == 0 && !has_rule) ? "wrong" : "";
    });
  };
  EXPECT_TRUE(is_caught(QuickOrFull(3, 6), 0));
  EXPECT_FALSE(is_caught(QuickOrFull(2, 5), 0));
  EXPECT_FALSE(is_caught(9, 3));
}

// GrantersBase is none of them: the guard hides from all but one seed in ten thousand that it is
// left out. Unit tests see it: OnlyWhoHasGrantedTheVnodeCounts... in group_test.cc, and who tells
// it in undecided_groups_test.cc. AskDecided is none, as a decision goes too late to be missed: see
// GroupsThatNameADecision there. HintsUntilAck and HintsForAll are none either, as several
// stand-ins keep each write: see stand_ins_test.cc. Nor is CleanFirst, as vnodes come back to a
// node too rarely: see moving_test.cc. DiscoverFresh, ComputeFromDecided and DoubtInvalidates need
// rare timings: batch_test.cc and vnode_generation_test.cc tell their stories with and without
// them.
// So does MarkKnownOnly: see AfterAWriteOfUnknownOutcome in group_test.cc.
// The rules of range streams have their stories in range_stream_test.cc.
// GuardInOrder has its story in frame_receiver_test.cc, and RefuseAlone and UnchangedUnderLease in
// golden/frame_test.cc.
// The rules for members that are down have theirs in outage_test.cc.
// CheckReads needs write skew, which batch_test.cc has. ConfirmOwners, FlushTrees and HeedAnchors
// have their stories in reaper_test.cc, as has RereadOwners. LocalAcks has its story in
// sites_test.cc, HeedPolls in settler_test.cc, and StandInActors in stand_in_edits_test.cc. The
// rules of retries have theirs in golden/retry_test.cc, and those of feeds in golden/feed_test.cc.
// ForgetShares, QueueLarge, QueueAcrossLoops, CountAfterVerdicts and GiveWay have theirs in
// golden/transaction_test.cc, AwaitShareReplicas in decisions_test.cc, RunAfterArrival in
// group_queue_test.cc, and SettlePresent in vnode_generation_test.cc.
INSTANTIATE_TEST_SUITE_P(
    Rules, Sabotage,
    testing::Values(
        Variant{"AckAfterSync", false, 2000}, Variant{"NewActorAfterCrash", false, 4000},
        Variant{"Grants", true, 4000}, Variant{"QuorumBase", true, 4000},
        Variant{"NoticeBrokenGrant", true, 8000}, Variant{"Guard", true, 8000},
        Variant{"OwnCopyLast", true, 2000}, Variant{"LinksOnce", false, 8000},
        Variant{"ConfirmUndecided", false, 4000}, Variant{"SpreadDecidedOnly", false, 4000},
        Variant{"WholeGroups", false, 2000}, Variant{"ConcludeGroups", false, 2000},
        Variant{"KeepUnchanged", false, 500}, Variant{"HeedDecision", false, 1000},
        Variant{"DropBeforeAsked", false, 4000}, Variant{"AskDecisions", false, 2000},
        Variant{"KeepDecisions", false, 4000}, Variant{"LookTwice", false, 2000},
        Variant{"RunOnce", false, 1000}, Variant{"SlotsInOrder", false, 500},
        Variant{"HandOverLast", false, 500}, Variant{"PipelineBarriers", false, 500},
        Variant{"ValidateGranted", false, 1000}, Variant{"HeedChanges", false, 1000},
        Variant{"HeedClosed", false, 4000}, Variant{"LeasesEnd", false, 1000},
        Variant{"LeaseFromAsking", false, 4000}, Variant{"LeasesHoldWrites", false, 2000},
        Variant{"LeasesHoldGrants", true, 8000}, Variant{"LeasesHoldStarts", false, 8000},
        Variant{"MendDifferences", false, 100}, Variant{"SettleWithAll", false, 500},
        Variant{"FillFirst", false, 2000}, Variant{"WidenScripts", false, 100},
        Variant{"HintsHoldFloors", false, 500}, Variant{"FillMoved", false, 100, 1},
        Variant{"HoldDisplaced", false, 1000}, Variant{"StreamsInOrder", false, 100},
        Variant{"EqualRoots", true, 2000}, Variant{"TellLeased", false, 2000},
        Variant{"CoverEachKey", false, 500}, Variant{"RosterByMajority", false, 100},
        Variant{"RosterToldFirst", false, 100}, Variant{"BatchInOrder", false, 500},
        Variant{"BatchWatches", false, 500}, Variant{"UndoVoidRuns", false, 500},
        Variant{"ReturnToFront", false, 500}, Variant{"MarkReads", true, 2000},
        Variant{"ValidateByRoots", false, 2000}, Variant{"QueueInOrder", false, 500},
        Variant{"AckOnlyTaken", true, 2000}, Variant{"AckNoPending", true, 2000},
        Variant{"NackNoPending", true, 2000}, Variant{"KeepRequestId", true, 4000},
        Variant{"RestoreDeltas", false, 2000}, Variant{"CheckPages", false, 2000},
        Variant{"RootWithPages", false, 2000}, Variant{"VoidMissedPages", false, 2000},
        Variant{"WatchSources", false, 2000}, Variant{"PruneSources", false, 2000},
        Variant{"MergeEdits", false, 2000}, Variant{"LocalBase", false, 500},
        Variant{"LocalReads", false, 500}, Variant{"LocalPlainOnly", false, 500},
        Variant{"StreamMerges", false, 500}, Variant{"VoteByShare", false, 2000},
        Variant{"PrepareAll", false, 2000}, Variant{"ReadUnlessBlind", false, 500},
        Variant{"SettleFinished", false, 1000}, Variant{"SloppyOnRequest", false, 2000},
        Variant{"ShareTime", false, 500}, Variant{"FollowRenames", false, 500}),
    [](const auto& variant) { return variant.param.rule; });

}  // namespace
}  // namespace kindred
