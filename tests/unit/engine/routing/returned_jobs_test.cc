#include "routing/returned_jobs.h"

#include <gtest/gtest.h>

#include <deque>
#include <initializer_list>
#include <memory>
#include <string>
#include <vector>

namespace kindred {
namespace {

using Ids = std::vector<uint64_t>;
constexpr uint64_t kEpoch = 5;

// It lives as long as the process.
const Job& On(std::initializer_list<std::string> keys, uint64_t connection = 1) {
  static std::deque<Job> all;
  auto commands = std::make_shared<Commands>();
  commands->keys = keys;
  return all.emplace_back(Job{.commands = commands, .connection = connection});
}

TEST(ReturnedJobs, GoInTheOrderInWhichTheyWereBegun) {
  ReturnedJobs jobs(true);
  jobs.Add(2, On({"a"}));
  jobs.Add(1, On({"a"}));
  EXPECT_EQ(jobs.Ready({}, kEpoch, 0), (Ids{1, 2}));
}

TEST(ReturnedJobs, WaitForWhatMayStillComeBackOnTheirKeys) {
  ReturnedJobs jobs(true);
  jobs.Add(1, On({"a", "b"}));
  jobs.Add(2, On({"b"}));
  jobs.Add(3, On({"c"}));
  const Job* const on_their_way[] = {&On({"a"})};
  EXPECT_EQ(jobs.Ready(on_their_way, kEpoch, 0), Ids{3}) << "the second is behind the first";
}

TEST(ReturnedJobs, WaitUntilThisNodeHasHeardOfTheNextEpoch) {
  ReturnedJobs jobs(true);
  jobs.Add(1, On({"a"}), kEpoch);
  jobs.Add(2, On({"a"}));
  EXPECT_EQ(jobs.Ready({}, kEpoch, 0), Ids{});
  EXPECT_EQ(jobs.Ready({}, kEpoch + 1, 0), (Ids{1, 2}));
}

TEST(ReturnedJobs, ComeBeforeLaterJobsOnTheirKeysOnly) {
  ReturnedJobs jobs(true);
  jobs.Add(1, On({"a"}));
  jobs.Add(2, On({"b"}));
  jobs.Add(4, On({"a"}));
  EXPECT_EQ(jobs.Before(3, On({"a", "c"})), Ids{1});
  EXPECT_TRUE(jobs.Remove(1));
  EXPECT_EQ(jobs.Before(3, On({"a", "c"})), Ids{});
}

TEST(ReturnedJobs, OfDifferentConnectionsDoNotWaitForEachOther) {
  ReturnedJobs jobs(true);
  jobs.Add(1, On({"a"}, 7));
  const Job* const on_their_way[] = {&On({"a"}, 8)};
  EXPECT_EQ(jobs.Ready(on_their_way, kEpoch, 0), Ids{1});
  EXPECT_EQ(jobs.Before(2, On({"a"}, 8)), Ids{});
}

TEST(ReturnedJobs, WaitForThePauseOfThoseBeforeThem) {
  ReturnedJobs jobs(true);
  jobs.Add(1, On({"a"}), 0, /*due_ms=*/10);
  jobs.Add(2, On({"a"}));
  EXPECT_EQ(jobs.Ready({}, kEpoch, 9), Ids{});
  EXPECT_EQ(jobs.Ready({}, kEpoch, 10), (Ids{1, 2}));
}

}  // namespace
}  // namespace kindred
