#include "rocks/table_filters.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <rocksdb/perf_context.h>

#include <memory>
#include <string>

#include "tests/fixtures/database_fixture.h"

namespace kindred {
namespace {

constexpr int kKeys = 20'000;

class TableFiltersTest : public DatabaseFixture {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(DatabaseFixture::SetUp());
    for (int i = 0; i < kKeys; ++i) {
      ASSERT_TRUE(database_.db->Put({}, records_, std::to_string(i), "value").ok());
    }
    ASSERT_TRUE(database_.db->Flush({}, records_).ok());
  }

  // As many keys that are not there are looked for; so many of them a file may have.
  uint64_t FalseAlarms() {
    rocksdb::SetPerfLevel(rocksdb::kEnableCount);
    rocksdb::get_perf_context()->Reset();
    std::string value;
    for (int i = 0; i < kKeys; ++i) {
      const std::string key = std::to_string(i) + " is not there";
      EXPECT_TRUE(database_.db->Get({}, records_, key, &value).IsNotFound());
    }
    EXPECT_GT(rocksdb::get_perf_context()->bloom_sst_miss_count, 0u);
    return rocksdb::get_perf_context()->bloom_sst_hit_count;
  }
};

TEST_F(TableFiltersTest, SeldomTakeWhatIsNotThereForSomethingThatIs) {
  EXPECT_LT(FalseAlarms(), kKeys / 500u) << "of what was flushed";
  ASSERT_TRUE(database_.db->CompactRange({}, records_, nullptr, nullptr).ok());
  EXPECT_LT(FalseAlarms(), kKeys / 50u) << "of the last level";
}

// RocksDB passes over filters of another family: it would read from the disk for every new key.
TEST_F(TableFiltersTest, AreReadByWhoeverReadsRocksDbsOwn) {
  const std::unique_ptr<const rocksdb::FilterPolicy> own(rocksdb::NewBloomFilterPolicy(10));
  EXPECT_STREQ(MakeTableFilters()->CompatibilityName(), own->CompatibilityName());
}

}  // namespace
}  // namespace kindred
