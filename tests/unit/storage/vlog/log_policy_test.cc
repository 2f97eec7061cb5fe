#include "vlog/log_policy.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <set>
#include <vector>

namespace kindred {
namespace {

// The unit is 100 bytes. So 400 dead bytes and three eighths of the live ones are allowed.
class LogPolicyTest : public testing::Test {
 protected:
  static constexpr LogPolicy::Space kAmple = {1'000'000, 1'000'000};

  struct Counted {
    uint64_t live = 0;
    uint64_t dead = 0;
    bool is_open = false;
    bool is_pinned = false;
  };

  // The segments are numbered from 1. Clients have written what is new.
  void Show(const std::vector<Counted>& segments, LogPolicy::Space space = kAmple) {
    ValueLog::Survey survey;
    for (const auto& [live, dead, is_open, is_pinned] : segments) {
      survey.segments.push_back(
          {survey.segments.size() + 1, live + dead, live, dead, is_open, is_pinned});
      survey.live_bytes += live;
      survey.dead_bytes += dead;
      survey.has_snapshots |= is_pinned;
    }
    survey.written_bytes = survey.live_bytes + survey.dead_bytes;
    policy_->Update(survey, space, 0, now_);
  }
  uint64_t Victim(const std::set<uint64_t>& passed_over = {}) {
    return policy_->ChooseVictim(passed_over).number;
  }
  void Wait() { now_ += std::chrono::seconds(5); }

  std::unique_ptr<LogPolicy> policy_ = std::make_unique<LogPolicy>(100);
  LogPolicy::TimePoint now_{std::chrono::hours(1)};
};

TEST_F(LogPolicyTest, ChoosesItsVictim) {
  struct Row {
    const char* claim;
    std::vector<Counted> segments;
    uint64_t victim;
    LogPolicy::Space space = kAmple;
  };
  const Row rows[] = {
      {"none, within the allowance", {{800, 700}}, 0},
      {"one, beyond it", {{800, 701}}, 1},
      {"one without live bodies at once", {{800, 10}, {0, 10}}, 2},
      {"the lowest share of live bytes", {{100, 100}, {200, 900}, {300, 400}}, 2},
      {"no open one", {{0, 2000, true}, {100, 100}}, 2},
      {"none that gains nothing", {{0, 2000, true}, {100, 0}}, 0},
      {"an open one on a full disk", {{10, 2000, true}, {100, 100}}, 1, {0, 1000}},
      {"sooner on a nearly full disk", {{800, 101}}, 1, {200, 1000}},
      {"not for next to nothing", {{6300, 100}}, 0, {0, 10'000}},
      {"only what the disk can copy", {{200, 900}, {100, 100}}, 2, {0, 150}},
      {"no pinned one", {{0, 2000, false, true}, {100, 100}}, 2},
      {"no mostly live one beside a snapshot", {{0, 2000, false, true}, {101, 100}}, 0},
  };
  for (const Row& row : rows) {
    policy_ = std::make_unique<LogPolicy>(100);
    Show(row.segments, row.space);
    EXPECT_EQ(Victim(), row.victim) << row.claim;
  }
}

TEST_F(LogPolicyTest, PassesOverAVictimThatHasFailed) {
  Show({{100, 900}, {100, 100}});
  EXPECT_EQ(Victim({1}), 2u);
}

TEST_F(LogPolicyTest, AnIdleLogKeepsFewDeadBytesAndNoSpareFiles) {
  Show({{80, 81, true}});
  EXPECT_EQ(Victim(), 0u);
  EXPECT_EQ(policy_->SpareBytesKept(25), 100u);
  Wait();
  Show({{80, 81, true}});
  EXPECT_EQ(Victim(), 1u);
  EXPECT_EQ(policy_->SpareBytesKept(25), 0u);
}

TEST_F(LogPolicyTest, ALargeDeletionIsWaitedForAndSlowsNoWriter) {
  Show({{100'000, 0}});
  Show({{10'000, 90'000}});
  EXPECT_EQ(Victim(), 0u);
  EXPECT_EQ(policy_->Pressure(), 0);
  Wait();
  Show({{10'000, 90'000}});
  EXPECT_EQ(Victim(), 1u);
}

// The debt may be a twelfth of the live bytes and 8 units: 2800.
TEST_F(LogPolicyTest, FirstTheReclaimerHurriesAndThenWritersSlowDown) {
  struct Row {
    uint64_t overdue;
    double urgency;
    double pressure;
  };
  for (const Row& row : {Row{0, 0, 0}, {700, 0.5, 0}, {1400, 1, 0}, {2100, 1, 0.5}, {9000, 1, 1}}) {
    Show({{24'000, 9400 + row.overdue}});
    EXPECT_EQ(policy_->overdue_bytes(), row.overdue);
    EXPECT_DOUBLE_EQ(policy_->Urgency(), row.urgency) << row.overdue;
    EXPECT_DOUBLE_EQ(policy_->Pressure(), row.pressure) << row.overdue;
  }
  policy_->DropDebt();
  Show({{24'000, 9400 + 9000}});
  EXPECT_EQ(policy_->Pressure(), 0);
}

TEST_F(LogPolicyTest, ASnapshotPinsTooMuchWhenMoreHasDiedSinceThanThereIsRoom) {
  Show({{9000, 5000}}, {1000, 1000});
  EXPECT_FALSE(policy_->PinsTooMuch());
  Show({{8000, 6000, false, true}}, {1000, 1000});
  EXPECT_FALSE(policy_->PinsTooMuch());
  Show({{7999, 6001, false, true}}, {1000, 1000});
  EXPECT_TRUE(policy_->PinsTooMuch());
  EXPECT_EQ(policy_->Pressure(), 0);
}

TEST_F(LogPolicyTest, FilesGoAtOnceOnAFullDisk) {
  Show({{100, 0}});
  EXPECT_TRUE(policy_->PacesDeletions());
  Show({{100, 0}}, {0, 1000});
  EXPECT_FALSE(policy_->PacesDeletions());
  EXPECT_EQ(policy_->SpareBytesKept(25), 0u);
}

}  // namespace
}  // namespace kindred
