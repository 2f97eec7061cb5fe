#include "process/memory_plan.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

TEST(MemoryPlan, ItsPartsAreNoMoreThanTheWhole) {
  for (uint64_t mib : {32, 64, 256, 1000, 8000, 100'000}) {
    const MemoryPlan plan = PlanMemory(mib << 20);
    EXPECT_LE(plan.record_bytes + plan.block_bytes + 2 * plan.memtable_bytes, mib << 20);
    // Of the least the memtables take half, as they are of no use if they are smaller.
    EXPECT_GE(plan.record_bytes, (mib << 20) / (mib == 32 ? 4 : 3));
  }
}

TEST(MemoryPlan, OfVeryLittleEachPartGetsSome) {
  const MemoryPlan plan = PlanMemory(1 << 20);
  EXPECT_GT(plan.record_bytes, 0u);
  EXPECT_GE(plan.memtable_bytes, kMemtableBytesMin);
}

TEST(MemoryPlan, MissedKeysTakeAnEighthWithinLimits) {
  EXPECT_EQ(PlanMemory(1u << 20).missed_keys_bytes_max, 2u << 20);
  EXPECT_EQ(PlanMemory(64u << 20).missed_keys_bytes_max, 8u << 20);
  EXPECT_EQ(PlanMemory(uint64_t{8} << 30).missed_keys_bytes_max, 32u << 20);
}

TEST(MemoryPlan, RecordsGrowIntoAllThatFiltersDoNotNeed) {
  constexpr uint64_t kAll = 1000u << 20;
  MemoryPlan plan = PlanMemory(kAll);
  for (int look = 0; look < 8; ++look) {
    plan = PlanMemory(kAll, {plan.record_bytes, 10'000'000, 1'000'000});
    EXPECT_EQ(plan.record_bytes + plan.block_bytes + 2 * plan.memtable_bytes, kAll);
  }
  EXPECT_GT(plan.record_bytes, kAll / 4 * 3);
  EXPECT_GT(plan.block_bytes, 40'000'000u);
}

TEST(MemoryPlan, RecordsGiveWayToTheFiltersOfManyKeys) {
  constexpr uint64_t kAll = 1000u << 20;
  const MemoryPlan plan = PlanMemory(kAll, {kAll, 150'000'000});
  EXPECT_GT(plan.block_bytes, 600'000'000u);
  EXPECT_GT(PlanMemory(kAll, {kAll, 15'000'000'000}).record_bytes, kAll / 5);
}

TEST(MemoryPlan, RecordsGiveUpToHalfToTheHeadersOfLargeValues) {
  constexpr uint64_t kAll = 1000u << 20;
  const auto plan = [](uint64_t keys) {
    return PlanMemory(kAll,
                      {.record_bytes = kAll, .stored_entries = keys, .body_bytes = keys * 10'000});
  };
  EXPECT_GT(plan(2'000'000).block_bytes, 2'000'000u * 128);
  EXPECT_GT(plan(20'000'000).record_bytes, kAll / 4);
}

TEST(MemoryPlan, BlocksOfDataAreKeptOnlyWhileRecordsAreReadFromThem) {
  EXPECT_LT(PlanMemory(1000u << 20, {0, 1'000'000, 0}).block_bytes, 16u << 20);
  EXPECT_GT(PlanMemory(1000u << 20, {0, 1'000'000, 1'000'000}).block_bytes, 400u << 20);
}

}  // namespace
}  // namespace kindred
