#include "disk/mending.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

using std::chrono::seconds;

const rocksdb::Status kError = rocksdb::Status::IOError("once");

class MendingTest : public testing::Test {
 protected:
  // The database fails now; returns how long it has to wait for the first try.
  Mending::Duration FailAndMend() {
    const auto failed = now_;
    while (!mending_.MayTry(kError, now_)) now_ += std::chrono::milliseconds(100);
    mending_.Done(now_);
    return now_ - failed;
  }

  Mending mending_;
  Mending::TimePoint now_ = Mending::TimePoint() + seconds(1000);
};

TEST_F(MendingTest, TheFirstErrorIsTriedAgainAtOnce) {
  EXPECT_EQ(FailAndMend(), seconds(0));
  EXPECT_FALSE(mending_.is_bad());
}

TEST_F(MendingTest, WhileTheDiskRefusesItIsAskedNowAndThen) {
  EXPECT_TRUE(mending_.MayTry(kError, now_));
  EXPECT_FALSE(mending_.MayTry(kError, now_ + Mending::kTryEvery / 2));
  EXPECT_TRUE(mending_.MayTry(kError, now_ + Mending::kTryEvery));
}

TEST_F(MendingTest, ErrorsThatComeBackWaitLongerEachTimeAndMakeABadDisk) {
  FailAndMend();
  EXPECT_EQ(FailAndMend(), seconds(1));
  EXPECT_EQ(FailAndMend(), seconds(2));
  EXPECT_FALSE(mending_.is_bad());
  EXPECT_EQ(FailAndMend(), seconds(4));
  EXPECT_TRUE(mending_.is_bad());
  for (int i = 0; i < 100; ++i) FailAndMend();
  EXPECT_EQ(FailAndMend(), Mending::kWaitMax);
}

TEST_F(MendingTest, AfterAQuietMinuteTheDiskIsTrusted) {
  for (int i = 0; i < 5; ++i) FailAndMend();
  now_ += Mending::kTrustAfter;
  EXPECT_EQ(FailAndMend(), seconds(0));
  EXPECT_FALSE(mending_.is_bad());
}

TEST_F(MendingTest, ADamagedFileIsNotTriedAgain) {
  EXPECT_FALSE(mending_.MayTry(rocksdb::Status::Corruption("a block"), now_));
  EXPECT_FALSE(mending_.MayTry(kError, now_ + seconds(3600)));
  EXPECT_TRUE(mending_.is_bad());
}

}  // namespace
}  // namespace kindred
