#include "membership/cluster_clock.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <vector>

namespace kindred {
namespace {

constexpr uint64_t kStartMs = 1'700'000'000'000;
constexpr uint64_t kDriftMs = 60'000, kNamedMs = 68'000;
constexpr int64_t kHourMs = 3'600'000;
using State = ClusterClock::State;

// Nodes that tell each other of their clocks, in virtual time. As peers they have the same numbers
// everywhere, but for a node's own, which is kSelf and changes places with the first one's.
class ClusterClockTest : public testing::Test {
 protected:
  // One more node, whose wall clock is so far ahead of the true time.
  void Add(int64_t ahead_ms, uint64_t named_ms = 0) {
    nodes_.push_back(
        {ClusterClock(kDriftMs, kNamedMs), ahead_ms, WallMs(ahead_ms), named_ms, true_ms_});
    Look(nodes_.size() - 1);
  }
  void RemoveAll() { nodes_.clear(); }
  void Restart(size_t node) {
    Node& old = nodes_[node];
    old.clock = ClusterClock(kDriftMs, kNamedMs);
    old.started_ms = WallMs(old.ahead_ms);
    old.began_ms = true_ms_;
    Look(node);
  }
  void Set(size_t node, int64_t ahead_ms) {
    nodes_[node].ahead_ms = ahead_ms;
    Look(node);
  }
  void Look(size_t node) {
    nodes_[node].clock.set_members(members_);
    nodes_[node].clock.OnWallClock(WallMs(nodes_[node].ahead_ms), nodes_[node].named_ms,
                                   NowMs(node));
  }
  // `asker` hears of `other`, after so long there and back.
  void Ask(size_t asker, size_t other, uint64_t there_ms = 0, uint64_t back_ms = 0) {
    const uint64_t asked_ms = NowMs(asker);
    true_ms_ += there_ms;
    const Clocks told = nodes_[other].clock.Tell(asked_ms, NowMs(other));
    true_ms_ += back_ms;
    nodes_[asker].clock.OnAnswer(PeerAt(asker, other), told, nodes_[other].named_ms, NowMs(asker));
  }
  void AskAll(size_t node) {
    for (size_t other = 0; other < nodes_.size(); ++other) {
      if (other != node) Ask(node, other);
    }
  }
  // Heartbeats for so long.
  void Run(uint64_t ms) {
    for (uint64_t passed = 0; passed < ms; passed += 250) {
      true_ms_ += 250;
      for (size_t node = 0; node < nodes_.size(); ++node) Look(node), AskAll(node);
    }
  }

  // What the node takes the cluster's time for, as a distance from the true one.
  int64_t TimeOf(size_t node) const {
    const auto time_ms = static_cast<int64_t>(NowMs(node)) + nodes_[node].clock.ahead_ms();
    return time_ms - static_cast<int64_t>(true_ms_);
  }
  State StateOf(size_t node, size_t other) const {
    return nodes_[node].clock.StateOf(PeerAt(node, other));
  }
  ClusterClock& ClockOf(size_t node) { return nodes_[node].clock; }

  uint64_t true_ms_ = kStartMs;
  size_t members_ = 1;  // that the nodes know of, though not their clocks

 private:
  struct Node {
    ClusterClock clock;
    int64_t ahead_ms = 0;
    uint64_t started_ms = 0;  // its steady time then
    uint64_t named_ms = 0;
    uint64_t began_ms = 0;  // the true one
  };
  uint64_t WallMs(int64_t ahead_ms) const { return true_ms_ + static_cast<uint64_t>(ahead_ms); }
  static Peer PeerAt(size_t node, size_t other) {
    return static_cast<Peer>(other == node ? kSelf : other == 0 ? node : other);
  }
  uint64_t NowMs(size_t node) const {
    return nodes_[node].started_ms + (true_ms_ - nodes_[node].began_ms);
  }

  std::vector<Node> nodes_;
};

TEST_F(ClusterClockTest, OneWrongClockMakesNoOtherWrong) {
  Add(0), Add(0), Add(150'000), Add(-150'000), Add(0);
  Run(500);
  for (size_t node = 0; node < 5; ++node) {
    EXPECT_NEAR(TimeOf(node), 0, 2);
    EXPECT_EQ(StateOf(node, 0), State::kRight);
    EXPECT_EQ(StateOf(node, 2), State::kOff);
    EXPECT_EQ(StateOf(node, 3), State::kOff);
  }
  EXPECT_NEAR(ClockOf(2).OffMs(kSelf), 150'000, 2);
}

TEST_F(ClusterClockTest, ClocksThatDifferALittleAreRightAndTheTimeIsOneAllTheSame) {
  Add(0), Add(40'000), Add(-10'000);
  Run(500);
  for (size_t node = 0; node < 3; ++node) {
    EXPECT_NEAR(TimeOf(node), 0, 2);
    for (size_t other = 0; other < 3; ++other) EXPECT_EQ(StateOf(node, other), State::kRight);
  }
}

TEST_F(ClusterClockTest, AClockThatIsSetRightIsRightWithTheNextHeartbeat) {
  Add(0), Add(0), Add(0);
  Run(500);
  Set(2, 150'000);
  EXPECT_EQ(StateOf(2, 2), State::kOff) << "it need not ask";
  Run(250);
  EXPECT_EQ(StateOf(0, 2), State::kOff);
  Set(2, 0);
  EXPECT_EQ(StateOf(2, 2), State::kRight);
  Run(250);
  EXPECT_EQ(StateOf(0, 2), State::kRight);
  EXPECT_NEAR(TimeOf(2), 0, 2);
}

TEST_F(ClusterClockTest, TheTimeIsNotSetBackWithTheClocks) {
  Add(0), Add(0), Add(0);
  Run(500);
  for (size_t node = 0; node < 3; ++node) Set(node, -kHourMs);
  Run(60'000);
  for (size_t node = 0; node < 3; ++node) {
    EXPECT_NEAR(TimeOf(node), 0, 2);
    EXPECT_NEAR(ClockOf(node).set_back_ms(), kHourMs, 2);
    EXPECT_EQ(StateOf(node, node), State::kRight);
  }
  Restart(1);
  AskAll(1);
  EXPECT_NEAR(TimeOf(1), 0, 2) << "the others tell it";
  EXPECT_NEAR(ClockOf(1).set_back_ms(), kHourMs, 2);
}

TEST_F(ClusterClockTest, SoItIsWithANodeThatIsAlone) {
  Add(0);
  Set(0, -kHourMs);
  EXPECT_EQ(TimeOf(0), 0);
  EXPECT_EQ(ClockOf(0).set_back_ms(), static_cast<uint64_t>(kHourMs));
  Set(0, 0);
  EXPECT_EQ(TimeOf(0), 0) << "it had not gone back, so it does not go ahead";
  EXPECT_EQ(ClockOf(0).set_back_ms(), 0u);
  Set(0, kHourMs);
  EXPECT_EQ(TimeOf(0), kHourMs) << "a machine that stood still has to catch up";
}

TEST_F(ClusterClockTest, OfTwoClocksTheOneThatIsSetIsOff) {
  Add(0), Add(0);
  Run(500);
  for (int64_t wrong : {150'000, -150'000}) {
    Set(1, wrong);
    Run(500);
    EXPECT_NEAR(TimeOf(0), 0, 2);
    EXPECT_NEAR(TimeOf(1), 0, 2);
    EXPECT_EQ(StateOf(0, 0), State::kRight);
    EXPECT_EQ(StateOf(0, 1), State::kOff);
    EXPECT_EQ(StateOf(1, 1), State::kOff);
    Set(1, 0);
    Run(250);
  }
}

TEST_F(ClusterClockTest, OfTwoThatHaveJustMetTheEarlierOneIsBelieved) {
  Add(150'000), Add(0);
  Ask(0, 1);
  EXPECT_EQ(TimeOf(0), 0);
  Ask(1, 0);
  EXPECT_EQ(TimeOf(1), 0);
  EXPECT_EQ(StateOf(1, 0), State::kOff);
}

TEST_F(ClusterClockTest, ANodeThatComesBackBelievesWhoKnowsTheTime) {
  Add(0), Add(0), Add(-150'000);
  Run(500);
  Restart(0);
  EXPECT_FALSE(ClockOf(0).has_compared());
  Ask(0, 2);
  EXPECT_TRUE(ClockOf(0).has_compared());
  EXPECT_NEAR(TimeOf(0), 0, 2) << "though of two clocks the earlier one is wrong";
}

TEST_F(ClusterClockTest, ANodeThatComesBackAndKnowsOnlyWrongClocksYetKeepsToTheTime) {
  members_ = 5;
  Add(0), Add(0), Add(0), Add(150'000), Add(150'000);
  Run(500);
  Restart(0);
  Ask(0, 3), Ask(0, 4);
  EXPECT_NEAR(TimeOf(0), 0, 2) << "the two others may be as right as its own";
  EXPECT_EQ(StateOf(0, 0), State::kRight);
  for (size_t node = 1; node < 5; ++node) Set(node, 150'000);
  Ask(0, 3), Ask(0, 4), Ask(0, 1);
  EXPECT_NEAR(TimeOf(0), 150'000, 2) << "most clocks are there, whatever the last one says";
}

TEST_F(ClusterClockTest, WhoAloneTookAWrongClocksTimeGoesBackToTheOthersAtOnce) {
  Add(0), Add(0), Add(0), Add(150'000), Add(150'000);
  Ask(3, 4);
  EXPECT_EQ(TimeOf(3), 150'000);
  for (size_t node = 0; node < 3; ++node) {
    for (size_t other = 0; other < 3; ++other) {
      if (other != node) Ask(node, other);
    }
  }
  AskAll(3);
  EXPECT_NEAR(TimeOf(3), 0, 2);
}

TEST_F(ClusterClockTest, WhereNobodyKnowsTheTimeAClockThatIsBehindWhatWasNamedIsNotBelieved) {
  Add(-40'000, kStartMs), Add(0, kStartMs + 2000);
  Ask(1, 0);
  EXPECT_EQ(TimeOf(1), 0) << "though it is the earlier one";
  Ask(0, 1);
  EXPECT_EQ(TimeOf(0), 0);
}

TEST_F(ClusterClockTest, TimesThatTakeoversHaveNamedDoNotDiscreditTheRightClock) {
  members_ = 3;
  Add(kHourMs, kStartMs + 21'000), Add(0, kStartMs + 21'000);
  Run(1000);
  EXPECT_NEAR(TimeOf(0), 0, 2);
  EXPECT_NEAR(TimeOf(1), 0, 2);
}

TEST_F(ClusterClockTest, AClockThatIsAheadOfAMajorityNeverGivesTheFirstTime) {
  members_ = 3;
  Add(kHourMs), Add(0, kStartMs + 50'000), Add(0);
  Run(1000);
  for (size_t node = 0; node < 3; ++node) EXPECT_NEAR(TimeOf(node), 0, 2);
}

TEST_F(ClusterClockTest, AfterTheClocksWereSetBackOneThatIsAheadDoesNotGiveTheFirstTime) {
  members_ = 3;
  for (const int64_t set_back_ms : {kHourMs / 100, kHourMs, 1000 * kHourMs}) {
    for (const int64_t ahead_ms : {kHourMs / 100, kHourMs / 2, 2000 * kHourMs}) {
      RemoveAll();
      const uint64_t named_ms = true_ms_ + static_cast<uint64_t>(set_back_ms);
      Add(set_back_ms + ahead_ms, named_ms), Add(0, named_ms);
      Run(1000);
      Add(0, named_ms);
      Run(1000);
      for (size_t node = 0; node < 3; ++node) {
        EXPECT_NEAR(TimeOf(node), set_back_ms, 1000) << ahead_ms;
        EXPECT_EQ(StateOf(node, 0), State::kOff);
        EXPECT_EQ(StateOf(node, 1), State::kRight);
      }
    }
  }
}

TEST_F(ClusterClockTest, OfTwoClocksFarFromTheStoredTimesTheEarlierOneWasSetBack) {
  members_ = 3;
  Add(2 * kHourMs), Add(0, kStartMs + kHourMs);
  Run(1000);
  for (size_t node = 0; node < 2; ++node) {
    EXPECT_NEAR(ClockOf(node).set_back_ms(), kHourMs, 1000);
    EXPECT_EQ(StateOf(node, 0), State::kOff);
    EXPECT_EQ(StateOf(node, 1), State::kRight);
  }
}

TEST_F(ClusterClockTest, BesideAClockThatWasNeverSetTheTimeCatchesUpWhenAMajorityAgrees) {
  members_ = 3;
  Add(-400'000 * kHourMs), Add(0, kStartMs - kHourMs);
  Run(1000);
  EXPECT_NEAR(TimeOf(1), -kHourMs, 1000);
  EXPECT_EQ(ClockOf(1).set_back_ms(), 0u);
  EXPECT_EQ(StateOf(1, 1), State::kRight);
  Add(0);
  Run(500);
  for (size_t node = 0; node < 3; ++node) EXPECT_NEAR(TimeOf(node), 0, 2);
}

TEST_F(ClusterClockTest, WhoIsAwayStillCounts) {
  Add(0), Add(0), Add(0);
  Run(500);
  Set(2, 150'000);
  true_ms_ += kHourMs;
  Look(2);
  EXPECT_EQ(StateOf(2, 2), State::kOff);
  EXPECT_EQ(TimeOf(2), 0);
}

TEST_F(ClusterClockTest, AnAnswersWayIsTakenIntoAccount) {
  Add(0), Add(0);
  Ask(0, 1, 100, 100);
  EXPECT_EQ(ClockOf(0).OffMs(1), 0);
  Ask(0, 1, 0, 300);
  EXPECT_EQ(ClockOf(0).OffMs(1), 0) << "the shorter way has told it more exactly";
  Ask(0, 1, 1, 1);
  EXPECT_EQ(ClockOf(0).OffMs(1), 0);
  Add(500'000);
  Ask(0, 2, 2000, 2000);
  EXPECT_EQ(ClockOf(0).OffMs(2), 0) << "this one tells nothing";
}

TEST_F(ClusterClockTest, EqualClocksGiveExactlyTheirTimeWhateverTheDelays) {
  members_ = 3;
  for (const uint64_t there_ms : {0, 1, 2, 3, 40}) {
    for (const uint64_t back_ms : {0, 1, 2, 3, 40}) {
      RemoveAll();
      Add(0), Add(0), Add(0);
      for (size_t i = 0; i < 12; ++i) {
        const size_t node = i % 3;
        Ask(node, (node + 1 + i / 3 % 2) % 3, there_ms, back_ms);
        ASSERT_EQ(TimeOf(node), 0) << there_ms << " ms there, " << back_ms << " ms back";
      }
    }
  }
}

TEST_F(ClusterClockTest, ADifferenceThatNoDelayExplainsIsCorrected) {
  members_ = 3;
  for (const int64_t ahead_ms : {-6, 6}) {
    RemoveAll();
    Add(ahead_ms), Add(0), Add(0);
    Ask(0, 1, 5, 5), Ask(0, 2, 5, 5);
    EXPECT_EQ(TimeOf(0), 0);
  }
}

TEST_F(ClusterClockTest, ALateAnswerIsNoMoreExactWhereItsNodeHasRestarted) {
  Add(0), Add(0);
  AskAll(0), AskAll(1);
  Restart(1);
  Ask(0, 1, 0, 600);
  EXPECT_EQ(ClockOf(0).OffMs(1), 0);
  EXPECT_EQ(TimeOf(0), 0);
}

TEST_F(ClusterClockTest, SmallDifferencesAreMadeUpForWithoutGoingBack) {
  Add(0);
  Set(0, -100);
  int64_t before = TimeOf(0);
  for (int i = 0; i < 300; ++i) {
    ++true_ms_;
    Look(0);
    EXPECT_GE(TimeOf(0) + 1, before);
    before = TimeOf(0);
  }
  EXPECT_EQ(TimeOf(0), -100);
  EXPECT_EQ(ClockOf(0).set_back_ms(), 0u);
}

TEST_F(ClusterClockTest, ATimeThatWasWrongFromTheStartDoesNotStandStill) {
  Add(30'000), Add(0), Add(0);
  true_ms_ += 100;
  Set(0, 29'900);
  ASSERT_EQ(ClockOf(0).not_before_ms(), true_ms_ + 30'000);
  Ask(1, 2), Ask(2, 1);
  AskAll(0);
  EXPECT_EQ(TimeOf(0), 0);
  EXPECT_LE(ClockOf(0).not_before_ms(), true_ms_);
}

TEST_F(ClusterClockTest, WhereAClusterBeginsNobodyWaitsForWhatItHasNamed) {
  Add(0, kStartMs + 150'000), Add(0), Add(0);
  EXPECT_EQ(TimeOf(0), 150'000) << "alone, too";
  Run(500);
  for (size_t node = 0; node < 3; ++node) {
    EXPECT_NEAR(TimeOf(node), 150'000, 300);
    EXPECT_EQ(StateOf(node, 0), State::kRight);
  }
}

TEST_F(ClusterClockTest, WhoComesBackWithTimesThatAreFarAheadWaitsForThem) {
  Add(0), Add(0);
  Run(500);
  Add(0, true_ms_ + 100'000);
  AskAll(2), AskAll(0);
  EXPECT_NEAR(TimeOf(2), 0, 2);
  EXPECT_EQ(StateOf(2, 2), State::kWaits);
  EXPECT_EQ(StateOf(0, 2), State::kWaits);
  Run(40'000);
  EXPECT_EQ(StateOf(2, 2), State::kRight);
  EXPECT_EQ(StateOf(0, 2), State::kRight);
}

TEST_F(ClusterClockTest, NonsenseIsNotHeard) {
  Add(0), Add(0);
  const uint64_t now_ms = kStartMs;
  ClockOf(0).OnAnswer(1, {now_ms, UINT64_MAX, 0}, 0, now_ms);
  ClockOf(0).OnAnswer(1, {now_ms, now_ms, UINT64_MAX}, 0, now_ms);
  ClockOf(0).OnAnswer(1, {now_ms + 1, now_ms, 0}, 0, now_ms);
  EXPECT_FALSE(ClockOf(0).has_compared());
}

TEST_F(ClusterClockTest, WhoStartTogetherWaitForOneWhoKnows) {
  members_ = 5;
  for (const int64_t ahead_ms : {40'000, 40'000, 0, 0, 0}) Add(ahead_ms);
  Run(1000);
  Restart(0);
  Restart(1);
  Ask(0, 1);
  EXPECT_TRUE(ClockOf(0).is_meeting());
  Ask(0, 2);
  EXPECT_TRUE(ClockOf(0).has_compared());
  EXPECT_EQ(TimeOf(0), 0);
}

TEST_F(ClusterClockTest, WhoIsDownIsWaitedForAMomentOnly) {
  members_ = 3;
  Add(0);
  Add(0);
  Ask(0, 1);
  true_ms_ += ClusterClock::kMeetMs - 1;
  Look(0);
  EXPECT_FALSE(ClockOf(0).has_compared());
  ++true_ms_;
  Look(0);
  EXPECT_TRUE(ClockOf(0).has_compared());
}

TEST_F(ClusterClockTest, AMinorityThatIsBehindTheStoredTimesContinuesFromThem) {
  members_ = 5;
  Add(-40'000, kStartMs), Add(-40'000, kStartMs);
  Ask(0, 1);
  EXPECT_EQ(TimeOf(0), 0);
}

}  // namespace
}  // namespace kindred
