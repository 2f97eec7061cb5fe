#include "mirror/change_queue.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

using Names = std::vector<std::string>;

TEST(ChangeQueue, ABusyKeyWaitsOnceAndThenGoesToTheBack) {
  ChangeQueue queue(SIZE_MAX);
  queue.Add("busy", 1);
  queue.Add("other", 2);
  queue.Add("busy", 3);
  EXPECT_EQ(queue.OldestMs(), 1);
  EXPECT_EQ(queue.Take(1), Names{"busy"});
  queue.Add("busy", 4);
  EXPECT_EQ(queue.OldestMs(), 2);
  EXPECT_EQ(queue.Take(9), (Names{"other", "busy"}));
  EXPECT_EQ(queue.OldestMs(), std::nullopt);
}

TEST(ChangeQueue, NamesBeyondTheLimitAreAGapSinceTheFirst) {
  ChangeQueue queue(ChangeQueue::kBytesPerName + 1);
  queue.Add("a", 1);
  queue.Add("b", 2);
  queue.Add("c", 3);
  EXPECT_EQ(queue.TakeGap(), 2);
  EXPECT_EQ(queue.Take(9), Names{"a"});
  queue.Add("d", 4);
  EXPECT_EQ(queue.TakeGap(), std::nullopt);
}

}  // namespace
}  // namespace kindred
