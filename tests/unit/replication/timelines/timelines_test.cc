#include "timelines/timelines.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

Timelines AdvancedOn(std::initializer_list<uint64_t> ids, Timelines timelines = {}) {
  for (uint64_t id : ids) timelines.Advance(id);
  return timelines;
}

TEST(Timelines, ContainWhatTheyHavePassedAndNothingLater) {
  const Timelines history = AdvancedOn({7, 7, 8});
  EXPECT_TRUE(history.Contains({}));
  EXPECT_TRUE(history.Contains({0, 7, 2}));
  EXPECT_TRUE(history.Contains({0, 8, 3}));
  EXPECT_FALSE(history.Contains({0, 8, 4}));
}

TEST(Timelines, AForkLacksTheMarksOfTheOriginalHoweverFarItGets) {
  const Timelines copy = AdvancedOn({7}), fork = AdvancedOn({9, 9, 9, 9}, copy);
  EXPECT_FALSE(fork.Contains({0, 7, 2}));
  EXPECT_FALSE(fork.Contains({0, 8, 2}));
}

TEST(Timelines, AMarkFromBeforeAllThatAreKeptIsBelieved) {
  Timelines history;
  for (uint64_t id = 1; id <= 2 * Timelines::kKeptMax; ++id) history.Advance(id);
  EXPECT_EQ(history.list.size(), Timelines::kKeptMax);
  EXPECT_TRUE(history.Contains({0, 1, 1}));
  EXPECT_FALSE(history.Contains({0, 1, history.position}));
}

TEST(Timelines, AreReadBackAndNoPrefixIs) {
  const Timelines history = AdvancedOn({7, 7, UINT64_MAX});
  const std::string bytes = history.Encode();
  Timelines read;
  for (size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(Timelines::Decode(bytes.substr(0, size), &read));
  ASSERT_TRUE(Timelines::Decode(bytes, &read));
  EXPECT_EQ(read, history);
}

}  // namespace
}  // namespace kindred
