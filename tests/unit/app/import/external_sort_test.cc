#include "import/external_sort.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <tuple>

#include "base/random.h"

namespace kindred {

namespace {

TEST(ExternalSort, SortsInMemoryAndInOneOrSeveralPasses) {
  for (const size_t run_bytes : {1'000'000, 20'000, 1000}) {
    Random random(run_bytes);
    ExternalSort sort(run_bytes);
    std::vector<std::tuple<uint64_t, std::string, std::string>> added, drained;
    for (int i = 0; i < 1000; ++i) {
      const auto& [order, name, value] =
          added.emplace_back(random.Next() >> random.Below(64), std::to_string(random.Next()),
                             std::string(random.Below(300), '\x8b'));
      ASSERT_TRUE(sort.Add({order, name, value}).ok());
    }
    const auto take = [&](const ExternalSort::Item& item) {
      drained.emplace_back(item.order, item.name, item.value);
      return absl::OkStatus();
    };
    ASSERT_TRUE(sort.Drain(take).ok());
    std::ranges::sort(added);
    EXPECT_EQ(drained, added);
  }
}

TEST(ExternalSort, StopsAtTheFirstError) {
  for (const size_t run_bytes : {1, 1000}) {
    ExternalSort sort(run_bytes);
    for (uint64_t order = 0; order < 3; ++order) ASSERT_TRUE(sort.Add({order, "a", "b"}).ok());
    int visits = 0;
    const auto refuse = [&](const ExternalSort::Item&) {
      ++visits;
      return absl::CancelledError("");
    };
    EXPECT_TRUE(absl::IsCancelled(sort.Drain(refuse)));
    EXPECT_EQ(visits, 1);
  }
}

}  // namespace

}  // namespace kindred
