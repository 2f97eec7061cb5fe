#include "mirror/change_queue.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

using Keys = std::vector<DatabaseKey>;

TEST(ChangeQueue, ABusyKeyWaitsOnceAndThenGoesToTheBack) {
  ChangeQueue queue(SIZE_MAX);
  queue.Add(0, "busy", 1);
  queue.Add(1, "busy", 2);
  queue.Add(0, "busy", 3);
  EXPECT_EQ(queue.OldestMs(), 1);
  EXPECT_EQ(queue.Take(1), (Keys{{0, "busy"}}));
  queue.Add(0, "busy", 4);
  EXPECT_EQ(queue.OldestMs(), 2);
  EXPECT_EQ(queue.Take(9), (Keys{{1, "busy"}, {0, "busy"}}));
  EXPECT_EQ(queue.OldestMs(), std::nullopt);
}

TEST(ChangeQueue, NamesBeyondTheLimitAreAGapSinceTheFirst) {
  ChangeQueue queue(ChangeQueue::kBytesPerName + 1);
  queue.Add(0, "a", 1);
  queue.Add(0, "b", 2);
  queue.Add(0, "c", 3);
  EXPECT_EQ(queue.TakeGap(), 2);
  EXPECT_EQ(queue.Take(9), (Keys{{0, "a"}}));
  queue.Add(0, "d", 4);
  EXPECT_EQ(queue.TakeGap(), std::nullopt);
}

}  // namespace
}  // namespace kindred
