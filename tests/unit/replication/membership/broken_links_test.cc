#include "membership/broken_links.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace kindred {
namespace {

constexpr uint64_t kNodeA = 1, kNodeB = 2, kNodeC = 3;
constexpr uint64_t kDown = BrokenLinks::kUnreachableMs;

// One node of three; the test is the two others, whose reports it repeats.
class BrokenLinksTest : public testing::Test {
 protected:
  void Be(uint64_t self) {
    StartAs(self);
    Pass(1000);
  }
  void StartAs(uint64_t self) {
    links_.emplace(self, 250, 600, /*gives_grace=*/true);
    for (uint64_t node : {kNodeA, kNodeB, kNodeC}) {
      if (node != self) round_trips_ms_[node] = 1;
    }
  }
  void Pass(uint64_t ms) {
    for (const uint64_t end_ms = now_ms_ + ms; now_ms_ < end_ms; now_ms_ += 25) {
      std::vector<BrokenLinks::Neighbor> neighbors;
      for (const auto& [node, round_trip_ms] : round_trips_ms_) {
        if (round_trip_ms != kDown && !is_silent_[node]) {
          links_->OnRoundTrip(node, now_ms_ - round_trip_ms, now_ms_);
          heard_ms_[node] = now_ms_;
        }
        neighbors.push_back({node, round_trip_ms != kDown && !stands_aside_[node], heard_ms_[node],
                             false, stands_aside_[node]});
      }
      for (const auto& [node, report] : reports_) links_->OnReport(node, report, now_ms_);
      links_->Update(neighbors, now_ms_);
    }
  }
  bool Bridges() const { return links_->report().bridged == std::vector{kAToC}; }
  // As A: its link to C is down until B has bridged it. Returns for how long it is reported after.
  uint64_t BreakAndHeal() {
    round_trips_ms_[kNodeC] = kDown;
    reports_[kNodeB].bridged = {kAToC};
    Pass(500);
    round_trips_ms_[kNodeC] = 1;
    const uint64_t healed_ms = now_ms_;
    while (!links_->report().slow.empty()) Pass(25);
    reports_.clear();
    links_->OnReport(kNodeB, {}, now_ms_);
    const uint64_t held_ms = now_ms_ - healed_ms;
    Pass(500);
    return held_ms;
  }

  static constexpr BrokenLink kAToC{kNodeA, kNodeC};
  std::optional<BrokenLinks> links_;
  uint64_t now_ms_ = 100'000;
  std::map<uint64_t, uint64_t> round_trips_ms_, heard_ms_;
  std::map<uint64_t, bool> is_silent_, stands_aside_;
  std::map<uint64_t, LinkReport> reports_;
};

TEST_F(BrokenLinksTest, QuickLinksAreNotReported) {
  Be(kNodeA);
  Pass(1000);
  is_silent_[kNodeB] = true;
  Pass(400);
  for (uint64_t ms : {300, 250, 200, 150, 100}) links_->OnRoundTrip(kNodeB, now_ms_ - ms, now_ms_);
  Pass(25);
  EXPECT_TRUE(links_->report().empty()) << "one stall is no slow link";
}

TEST_F(BrokenLinksTest, TheAnswersAfterAPauseAreNoSlowLink) {
  Be(kNodeA);
  is_silent_[kNodeB] = true;
  Pass(1500);
  for (uint64_t ms : {1225, 975, 725, 475, 225}) {
    links_->OnRoundTrip(kNodeB, now_ms_ - ms, now_ms_);
    Pass(25);
    EXPECT_TRUE(links_->report().empty()) << ms;
  }
}

TEST_F(BrokenLinksTest, ANodeThatReachesBothEndsBridgesTheLink) {
  Be(kNodeB);
  reports_[kNodeA].slow = {{kNodeC, kDown}};
  Pass(100);
  EXPECT_FALSE(Bridges());
  Pass(100);
  EXPECT_TRUE(Bridges());
  reports_.clear();
  Pass(700);
  EXPECT_FALSE(Bridges()) << "the report was not repeated";
}

TEST_F(BrokenLinksTest, ANodeThatHasJustDiedIsNotBehindABrokenLink) {
  Be(kNodeB);
  Pass(100);
  is_silent_[kNodeC] = true;
  reports_[kNodeA].slow = {{kNodeC, kDown}};
  Pass(500);
  EXPECT_TRUE(links_->links().empty());
}

TEST_F(BrokenLinksTest, ANewMemberIsReportedWhenThereWasTimeToDialAndMeasureIt) {
  StartAs(kNodeA);
  round_trips_ms_ = {{kNodeB, 200}, {kNodeC, kDown}};
  Pass(700);
  EXPECT_TRUE(links_->report().empty());
  Pass(100);
  EXPECT_EQ(links_->report().slow.size(), 2u);
}

TEST_F(BrokenLinksTest, ANodeThatStandsAsideIsReportedWhenAllCanKnowIt) {
  Be(kNodeA);
  stands_aside_[kNodeC] = true;
  Pass(700);
  EXPECT_TRUE(links_->report().empty());
  Pass(100);
  EXPECT_EQ(links_->report().slow.size(), 1u);
}

TEST_F(BrokenLinksTest, OnlyALastingDisagreementOnAClockIsBridged) {
  Be(kNodeB);
  stands_aside_[kNodeC] = true;
  reports_[kNodeA].slow = {{kNodeC, kDown}};
  Pass(1000);
  stands_aside_[kNodeC] = false;
  Pass(500);
  EXPECT_FALSE(Bridges());
  Pass(500);
  EXPECT_TRUE(Bridges());
}

TEST_F(BrokenLinksTest, TheDistancesOfDataCentresAreNoBrokenLinks) {
  Be(kNodeB);
  round_trips_ms_[kNodeA] = round_trips_ms_[kNodeC] = 40;
  reports_[kNodeA].slow = {{kNodeC, 160}};
  Pass(1000);
  EXPECT_FALSE(Bridges());
  reports_[kNodeA].slow = {{kNodeC, 400}};
  Pass(1000);
  EXPECT_TRUE(Bridges());
}

TEST_F(BrokenLinksTest, ABusyNodeIsNotBehindABrokenLink) {
  Be(kNodeB);
  for (int i = 0; i < 10; ++i) {
    round_trips_ms_[kNodeC] = 80;
    Pass(500);
    round_trips_ms_[kNodeC] = 1;
    reports_[kNodeA].slow = {{kNodeC, 100}};
    Pass(500);
    ASSERT_FALSE(Bridges()) << "C answers this node late, too";
  }
  Pass(2500);
  EXPECT_TRUE(Bridges());
}

TEST_F(BrokenLinksTest, TheBridgeIsTheRelayAsLongAsItResponds) {
  Be(kNodeA);
  round_trips_ms_[kNodeC] = kDown;
  reports_[kNodeB].bridged = {kAToC};
  Pass(25);
  EXPECT_EQ(links_->relays().at(kNodeC), kNodeB);
  round_trips_ms_[kNodeB] = kDown;
  Pass(25);
  EXPECT_TRUE(links_->relays().empty());
}

TEST_F(BrokenLinksTest, WhatIsBridgedIsRepeatedOnce) {
  Be(kNodeC);
  const BrokenLink far{7, 8};
  reports_[kNodeB] = {.slow = {}, .bridged = {kAToC}, .heard = {far}};
  Pass(25);
  EXPECT_EQ(links_->links(), (std::vector{kAToC, far}));
  EXPECT_EQ(links_->report().heard, std::vector{kAToC});
}

TEST_F(BrokenLinksTest, ALinkThatBreaksAgainAndAgainIsAvoidedForLonger) {
  Be(kNodeA);
  EXPECT_EQ(BreakAndHeal(), 1800u);
  EXPECT_EQ(BreakAndHeal(), 3600u);
  Pass(10'000);
  EXPECT_EQ(BreakAndHeal(), 1800u);
}

}  // namespace
}  // namespace kindred
