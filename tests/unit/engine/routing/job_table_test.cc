#include "routing/job_table.h"

#include <gtest/gtest.h>

#include <vector>

namespace kindred {
namespace {

TEST(JobTable, SlicesReturnToTheOldestJobHoweverManyAreAdded) {
  JobIds ids(0);
  JobTable<uint64_t> table(ids);
  const auto add_slice = [&table] {
    std::vector<uint64_t> added(JobTable<uint64_t>::kSliceEntriesMax);
    for (uint64_t& id : added) id = table.Add();
    return added;
  };
  const std::vector<uint64_t> first = add_slice(), second = add_slice();
  for (const auto& expected : {first, second, first}) {
    std::vector<uint64_t> visited;
    table.ForNextSlice([&visited](uint64_t id, uint64_t) { visited.push_back(id); });
    EXPECT_EQ(visited, expected);
    add_slice();
  }
}

}  // namespace
}  // namespace kindred
