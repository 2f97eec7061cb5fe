#include "rocks/level_shape.h"

#include <gtest/gtest.h>

#include "tests/fixtures/database_fixture.h"

namespace kindred {
namespace {

constexpr uint64_t kMiB = 1u << 20;

TEST(LevelShape, WhatLiesAboveTheLastLevelIsAQuarterOfTheDataAtMost) {
  for (const uint64_t memtable_bytes : {8 * kMiB, 20 * kMiB, 64 * kMiB}) {
    for (uint64_t data_bytes = 256 * kMiB; data_bytes < 1'000'000 * kMiB; data_bytes *= 2) {
      const LevelShape shape = LevelShape::For(data_bytes, memtable_bytes);
      const uint64_t flushed = std::max(shape.first_level_bytes, shape.memtable_bytes);
      const uint64_t upper = flushed + shape.first_level_bytes + data_bytes / shape.level_factor;
      EXPECT_LE(upper, data_bytes / 4) << data_bytes << " " << memtable_bytes;
      EXPECT_LE(shape.memtable_bytes, memtable_bytes);
    }
  }
}

using LevelShapeInRocksDb = DatabaseFixture;

TEST_F(LevelShapeInRocksDb, IsTakenWhileItIsOpen) {
  const LevelShape shape = LevelShape::For(1024 * kMiB, 64 * kMiB);
  ASSERT_TRUE(database_.db->SetOptions(records_, shape.AsOptions()).ok());
  const rocksdb::Options options = database_.db->GetOptions(records_);
  EXPECT_EQ(options.write_buffer_size, shape.memtable_bytes);
  EXPECT_EQ(options.max_bytes_for_level_base, shape.first_level_bytes);
  EXPECT_EQ(options.target_file_size_base, shape.file_bytes);
}

}  // namespace
}  // namespace kindred
