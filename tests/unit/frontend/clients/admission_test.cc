#include "clients/admission.h"

#include <gtest/gtest.h>

#include <optional>
#include <vector>

namespace kindred {
namespace {

class AdmissionTest : public testing::Test {
 protected:
  // Starts a pipeline's commands until it has to wait, on one key or on many.
  size_t Flood(uint64_t connection, std::optional<uint8_t> key = {}) {
    for (size_t started = 0;; ++started) {
      const Admission::Ticket ticket{1, key.value_or(static_cast<uint8_t>(begun_)), true, true};
      if (!admission_.Admit(connection, ticket)) return started;
      admission_.Begin(++begun_, ticket, now_ms_);
    }
  }
  // All that is in flight ends so much later. Returns the clients that get turns then.
  std::vector<uint64_t> EndAll(uint64_t took_ms) {
    now_ms_ += took_ms;
    while (ended_ < begun_) admission_.End(++ended_, now_ms_);
    std::vector<uint64_t> turns;
    admission_.Serve(
        [&](uint64_t connection) { return Flood(turns.emplace_back(connection)) > 0; });
    return turns;
  }

  Admission admission_;
  uint64_t now_ms_ = 0, begun_ = 0, ended_ = 0;
};

TEST_F(AdmissionTest, ConnectionsTakeTurns) {
  EXPECT_EQ(Flood(1), Admission::kLimitFirst);
  EXPECT_EQ(Flood(2), 0u);
  EXPECT_EQ(EndAll(100), (std::vector<uint64_t>{1, 2, 1, 2}));
}

TEST_F(AdmissionTest, ASingleCommandPassesPipelines) {
  Flood(1);
  EXPECT_TRUE(admission_.Admit(2, {}));
}

TEST_F(AdmissionTest, WideCommandsCountInFullAndSmallOnesPassThem) {
  uint8_t started = 0;
  for (; admission_.Admit(1, {256, started}); ++started)
    admission_.Begin(started, {256, started}, 0);
  EXPECT_EQ(started, Admission::kWideLimitMin / 256);
  EXPECT_TRUE(admission_.Admit(2, {}));
  admission_.End(0, 10'000);
  EXPECT_EQ(admission_.limit(), Admission::kLimitFirst);
}

TEST_F(AdmissionTest, TheWidestCommandFitsAndOneMoreBesideIt) {
  for (const uint8_t key : {1, 2}) {
    EXPECT_TRUE(admission_.Admit(key, {1'000'000, key}));
    admission_.Begin(key, {1'000'000, key}, 0);
  }
  EXPECT_FALSE(admission_.Admit(3, {100, 3}));
}

TEST_F(AdmissionTest, AStuckKeyLeavesRoomForOthers) {
  EXPECT_EQ(Flood(1, 7), Admission::kLimitFirst / 2);
  size_t started = Flood(2);
  admission_.Serve([&](uint64_t connection) {
    EXPECT_EQ(connection, 2u);
    started += Flood(connection);
    return true;
  });
  EXPECT_EQ(started, Admission::kLimitFirst / 2);
}

TEST_F(AdmissionTest, TheLimitFollowsTheTimeInFlight) {
  Flood(1);
  for (int i = 0; i < 20; ++i) EndAll(5);
  EXPECT_EQ(admission_.limit(), Admission::kLimitMax);
  for (int i = 0; i < 8; ++i) EndAll(100);
  EXPECT_EQ(admission_.limit(), Admission::kLimitMin);
}

TEST_F(AdmissionTest, ASlowDiskIsNoOverload) {
  Flood(1);
  for (int i = 0; i < 40; ++i) EndAll(100);
  EXPECT_EQ(admission_.limit(), Admission::kLimitMax);
}

TEST_F(AdmissionTest, AnAbandonedRequestFreesItsRoom) {
  Flood(1);
  while (ended_ < begun_) admission_.Abandon(++ended_);
  EndAll(0);
  EXPECT_EQ(begun_, 2 * Admission::kLimitFirst);
}

}  // namespace
}  // namespace kindred
