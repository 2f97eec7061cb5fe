// What a node answers to a request for a lease.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/fixtures/lease_fixture.h"

namespace kindred {
namespace {

class LeasesForOthers : public LeaseFixture {
 protected:
  Lease LeaseFor(Peer from, const Standing& known) {
    Receive(from, LeaseAsk{7, known});
    const auto sent = Sent<Lease>();
    EXPECT_EQ(sent.size(), 1u);
    EXPECT_EQ(sent.at(0).first, from);
    EXPECT_EQ(sent.at(0).second.id, 7u);
    return sent.at(0).second;
  }
};

TEST_F(LeasesForOthers, ItTellsWhichVnodesHaveChangedSince) {
  const Standing before = LeaseFor(kNear, {}).standing;
  shared_->lease_keeper().NoteChange(3);
  const Lease lease = LeaseFor(kNear, before);
  EXPECT_FALSE(lease.all);
  EXPECT_EQ(lease.changed, std::vector<uint32_t>{3});
  EXPECT_EQ(lease.standing.changes, before.changes + 1);
}

TEST_F(LeasesForOthers, ACopyIsAChangeAndAGuardedWriteIsNone) {
  const std::string key = KeyOf(kFar);
  Grant(key, kFar);
  const Standing before = LeaseFor(kNear, {}).standing;
  Write(key, "v", {});
  EXPECT_EQ(LeaseFor(kNear, before).standing, before);
  Version version;
  version.dot = {5, TimeOfMs(now_ms_)};
  version.kind = Kind::kString;
  const Replicate copy{0, RecordKeyOf(key), Put({}, {}, version)};
  Send(kNear, copy);
  EXPECT_EQ(LeaseFor(kNear, before).changed, std::vector<uint32_t>{VnodeOf(key)});
  const Standing after = LeaseFor(kNear, before).standing;
  Send(kNear, copy);
  EXPECT_EQ(LeaseFor(kNear, before).standing, after) << "it brought nothing new";
}

TEST_F(LeasesForOthers, AGrantToAnotherIsAChangeAndTheFirstOneIsNone) {
  const std::string key = KeyOf(kFar);
  const Standing before = LeaseFor(kNear, {}).standing;
  Grant(key, kFar);
  Grant(key, kFar);
  EXPECT_EQ(LeaseFor(kNear, before).standing, before);
  Grant(key, kNear);
  EXPECT_EQ(LeaseFor(kNear, before).changed, std::vector<uint32_t>{VnodeOf(key)});
}

TEST_F(LeasesForOthers, WhoAsksToBeInStepIsToldUnderWhoseGrantItWouldBe) {
  const std::string key = KeyOf(kFar);
  Grant(key, kFar);
  for (const bool wanted : {false, true}) {
    answers_.clear();
    Send(kNear, Ask{1, {{RecordKeyOf(key)}}, wanted});
    ASSERT_EQ(answers_.size(), 1u);
    const auto step = answers_[0].message.Get<Tell>().step;
    ASSERT_EQ(step.has_value(), wanted);
    if (!wanted) continue;
    EXPECT_EQ(step->standing, shared_->changes().StandingFor(kNear));
    EXPECT_EQ(step->holder, ActorOf(kFar));
    EXPECT_FALSE(step->holds);
  }
}

}  // namespace
}  // namespace kindred
