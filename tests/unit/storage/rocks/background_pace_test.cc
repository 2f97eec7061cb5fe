#include "rocks/background_pace.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include <string>

#include "tests/fixtures/database_fixture.h"

namespace kindred {
namespace {

// Enough for some ten milliseconds of background work.
void Fill(const OpenDatabase& database) {
  rocksdb::WriteOptions unsynced;
  rocksdb::ColumnFamilyHandle* records = database.handles[static_cast<size_t>(Column::kRecords)];
  for (int i = 0; i < 20'000; ++i) {
    const std::string key = std::to_string(1'000'000 + i);
    ASSERT_TRUE(database.db->Put(unsynced, records, key, std::string(100, 'v')).ok());
  }
}

void Flush(const OpenDatabase& database) {
  ASSERT_TRUE(database.db->Flush(rocksdb::FlushOptions(), database.handles).ok());
}

using BackgroundPaceTest = DatabaseFixture;

TEST_F(BackgroundPaceTest, AFlushAndACompactionRest) {
  Fill(database_);
  Flush(database_);
  const uint64_t of_flush = database_.pace->rests();
  EXPECT_GT(of_flush, 0u);
  Fill(database_);
  Flush(database_);
  const uint64_t of_flushes = database_.pace->rests();
  rocksdb::ColumnFamilyHandle* records = database_.handles[static_cast<size_t>(Column::kRecords)];
  rocksdb::CompactRangeOptions all;
  ASSERT_TRUE(database_.db->CompactRange(all, records, nullptr, nullptr).ok());
  EXPECT_GT(database_.pace->rests(), of_flushes);
}

TEST_F(BackgroundPaceTest, OneWaitingMemtableInEachColumnIsNoBacklog) {
  ASSERT_TRUE(database_.db->PauseBackgroundWork().ok());
  rocksdb::FlushOptions later;
  later.wait = false;
  for (rocksdb::ColumnFamilyHandle* column : database_.handles) {
    EXPECT_TRUE(database_.db->Put({}, column, "k", "v").ok());
    EXPECT_TRUE(database_.db->Flush(later, column).ok());
  }
  EXPECT_FALSE(database_.pace->IsBehind());
  EXPECT_TRUE(database_.db->ContinueBackgroundWork().ok());
}

TEST_F(BackgroundPaceTest, WhatIsLeftAtTheEndDoesNotRest) {
  Fill(database_);
  database_.pace->Watch(nullptr);
  Flush(database_);
  EXPECT_EQ(database_.pace->rests(), 0u);
}

TEST(BackgroundPace, TheShareOfACoreGrowsEvenlyWithTheUrgency) {
  const auto share = [](double urgency) {
    const auto work = BackgroundPace::WorkAt(urgency);
    return work / (work + BackgroundPace::kRest);
  };
  EXPECT_NEAR(share(0), 0.11, 0.01);
  EXPECT_NEAR(share(0.5), 0.36, 0.01);
  EXPECT_NEAR(share(1), 0.61, 0.01);
}

TEST_F(BackgroundPaceTest, EveryKeyIsKept) {
  Fill(database_);
  Flush(database_);
  rocksdb::ColumnFamilyHandle* records = database_.handles[static_cast<size_t>(Column::kRecords)];
  std::string value;
  for (int i = 0; i < 20'000; ++i) {
    const std::string key = std::to_string(1'000'000 + i);
    ASSERT_TRUE(database_.db->Get(rocksdb::ReadOptions(), records, key, &value).ok()) << key;
  }
}

}  // namespace
}  // namespace kindred
