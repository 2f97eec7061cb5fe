// Not among the tests of base/, which run as the server does: without tracking its locks.
#include <gtest/gtest.h>

#include <mutex>
#include <thread>

#include "base/mutex.h"

namespace kindred {
namespace {

TEST(CheckedMutex, IsHeldOnlyByItsThreadAndUnderItsTag) {
  CheckedMutex<int> mutex;
  std::unique_lock lock(mutex);
  EXPECT_TRUE(mutex.IsHeld());
  EXPECT_FALSE(CheckedMutex<int>::IsNoneHeld());
  EXPECT_TRUE(CheckedMutex<char>::IsNoneHeld());
  std::thread([&mutex] {
    EXPECT_FALSE(mutex.try_lock());
    EXPECT_FALSE(mutex.IsHeld());
    EXPECT_TRUE(CheckedMutex<int>::IsNoneHeld());
  }).join();
  lock.unlock();
  EXPECT_FALSE(mutex.IsHeld());
  EXPECT_TRUE(CheckedMutex<int>::IsNoneHeld());
}

}  // namespace
}  // namespace kindred
