#include "node/returned_jobs.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <memory>
#include <string>
#include <vector>

namespace kindred {
namespace {

using Ids = std::vector<uint64_t>;
constexpr uint64_t kEpoch = 5;

std::shared_ptr<const Commands> On(std::initializer_list<std::string> keys) {
  auto commands = std::make_shared<Commands>();
  commands->keys = keys;
  return commands;
}

TEST(ReturnedJobs, GoInTheOrderInWhichTheyWereBegun) {
  ReturnedJobs jobs(true);
  jobs.Add(2, On({"a"}));
  jobs.Add(1, On({"a"}));
  EXPECT_EQ(jobs.Ready({}, kEpoch), (Ids{1, 2}));
}

TEST(ReturnedJobs, WaitForWhatMayStillComeBackOnTheirKeys) {
  ReturnedJobs jobs(true);
  jobs.Add(1, On({"a", "b"}));
  jobs.Add(2, On({"b"}));
  jobs.Add(3, On({"c"}));
  const auto out = On({"a"});
  const Commands* const on_their_way[] = {out.get()};
  EXPECT_EQ(jobs.Ready(on_their_way, kEpoch), Ids{3}) << "the second is behind the first";
}

TEST(ReturnedJobs, WaitUntilThisNodeHasHeardOfTheNextEpoch) {
  ReturnedJobs jobs(true);
  jobs.Add(1, On({"a"}), kEpoch);
  jobs.Add(2, On({"a"}));
  EXPECT_EQ(jobs.Ready({}, kEpoch), Ids{});
  EXPECT_EQ(jobs.Ready({}, kEpoch + 1), (Ids{1, 2}));
}

TEST(ReturnedJobs, ComeBeforeLaterJobsOnTheirKeysOnly) {
  ReturnedJobs jobs(true);
  jobs.Add(1, On({"a"}));
  jobs.Add(2, On({"b"}));
  jobs.Add(4, On({"a"}));
  EXPECT_EQ(jobs.Before(3, *On({"a", "c"})), Ids{1});
  EXPECT_TRUE(jobs.Remove(1));
  EXPECT_EQ(jobs.Before(3, *On({"a", "c"})), Ids{});
}

}  // namespace
}  // namespace kindred
