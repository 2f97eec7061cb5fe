#include "rocks/record_tables.h"

#include <gtest/gtest.h>
#include <rocksdb/cache.h>
#include <rocksdb/version.h>
#if ROCKSDB_MAJOR >= 8
#include <rocksdb/advanced_cache.h>
#endif

#include <string>

#include "tests/fixtures/database_fixture.h"

namespace kindred {

namespace {

using RecordTablesTest = DatabaseFixture;

TEST_F(RecordTablesTest, AreWholeUntilTheCacheHasNoRoomToPinMore) {
  rocksdb::DB& db = *database_.db;
  rocksdb::Cache& cache = *db.GetOptions(records_).blob_cache;
  for (const char* key : {"whole", "partitioned"}) {
    ASSERT_TRUE(db.Put({}, records_, key, key).ok());
    ASSERT_TRUE(db.Flush({}, records_).ok());
    cache.SetCapacity(cache.GetPinnedUsage());
  }
  rocksdb::TablePropertiesCollection tables;
  ASSERT_TRUE(db.GetPropertiesOfAllTables(records_, &tables).ok());
  ASSERT_EQ(tables.size(), 2u);
  for (const auto& [name, table] : tables) {
    const std::string key = table->index_partitions == 0 ? "whole" : "partitioned";
    EXPECT_EQ(table->raw_value_size, key.size());
    std::string value;
    EXPECT_TRUE(db.Get({}, records_, key, &value).ok());
  }
}

TEST_F(RecordTablesTest, PassForBlockBasedTables) {
  uint64_t bytes = 0;
  EXPECT_TRUE(
      database_.db->GetIntProperty(records_, rocksdb::DB::Properties::kBlockCacheUsage, &bytes));
  EXPECT_NE(database_.db->GetOptions(records_).periodic_compaction_seconds, 0u);
}

}  // namespace

}  // namespace kindred
