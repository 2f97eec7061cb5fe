#include "disk/page_reader.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <rocksdb/perf_context.h>
#include <rocksdb/perf_level.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "store/keys.h"
#include "vlog/place.h"

namespace kindred {
namespace {

// A column in which most keys have been deleted.
class PageReaderTest : public ::testing::Test {
 protected:
  void SetUp() override {
    path_ = std::filesystem::temp_directory_path() /
            ("kindred-page-reader-" + std::to_string(::getpid()));
    std::filesystem::remove_all(path_);
    rocksdb::Options options;
    options.create_if_missing = true;
    options.disable_auto_compactions = true;  // Tables stay in the level where a test puts them.
    rocksdb::DB* db = nullptr;
    ASSERT_TRUE(rocksdb::DB::Open(options, path_, &db).ok());
    db_.reset(db);
    for (uint32_t number = 0; number < 16384; ++number) {
      const std::string key = RecordKeyOf({static_cast<uint16_t>(number), 7, 0, "k"});
      ASSERT_TRUE(db_->Put({}, key, "v").ok());
      if (number % 1000 == 5) {
        live_.push_back(key);
      } else {
        ASSERT_TRUE(db_->Delete({}, key).ok());
      }
    }
  }
  void TearDown() override {
    db_.reset();
    std::filesystem::remove_all(path_);
  }

  // All pages, one after the other.
  std::vector<std::string> ReadAll(uint64_t skipped_max, size_t entries_max,
                                   ScanRequest request = {}) {
    std::vector<std::string> keys;
    request.entries_max = entries_max;
    request.skip_to = skip_to_;
    do {
      Page page;
      PageReader reader(*db_, db_->DefaultColumnFamily(), request, skipped_max);
      EXPECT_TRUE(reader.Read(&page).ok());
      for (const Entry& entry : page) keys.push_back(entry.key);
      EXPECT_TRUE(request.until.empty() || page.next < request.until);
      request.from = page.next;
    } while (!request.from.empty());
    return keys;
  }

  std::filesystem::path path_;
  std::unique_ptr<rocksdb::DB> db_;
  std::vector<std::string> live_;
  decltype(ScanRequest::skip_to) skip_to_;
};

TEST_F(PageReaderTest, ALoopGivesUpOnManyDeletedKeysOnTheDiskAndWhenItIsLate) {
  const auto is_read = [this](const ScanRequest& request, PageReader::Time late) {
    Page page;
    PageReader reader(*db_, db_->DefaultColumnFamily(), request);
    return reader.TryRead(&page, rocksdb::kBlockCacheTier, late).ok();
  };
  const ScanRequest last{.from = "z", .until = {}};
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(db_->Put({}, "z" + std::to_string(i), "v").ok());
  EXPECT_TRUE(is_read(last, PageReader::Time::max()));
  EXPECT_FALSE(is_read(last, PageReader::Time()));
  EXPECT_FALSE(is_read({}, PageReader::Time::max()));
  ASSERT_TRUE(db_->Flush({}).ok());
  EXPECT_FALSE(is_read(last, PageReader::Time::max()));
}

// Puts the keys "y" and "z" into two tables of one level, and returns the path of the second.
std::string WriteTwoTables(rocksdb::DB& db) {
  std::vector<std::string> written;
  for (const char* key : {"y", "z"}) {
    EXPECT_TRUE(db.Put({}, key, "v").ok() && db.Flush({}).ok());
    rocksdb::ColumnFamilyMetaData column;
    db.GetColumnFamilyMetaData(&column);
    EXPECT_TRUE(db.CompactFiles({}, {column.levels[0].files.at(0).name}, 1, -1, &written).ok());
  }
  return written.at(1);
}

TEST_F(PageReaderTest, ALoopGivesUpWhereTheNextTableIsNotCached) {
  WriteTwoTables(*db_);
  std::string value;
  ASSERT_TRUE(db_->Get({}, "y", &value).ok());  // which caches its block
  const ScanRequest request{.from = "y", .until = {}};
  Page page;
  PageReader reader(*db_, db_->DefaultColumnFamily(), request);
  EXPECT_TRUE(
      reader.TryRead(&page, rocksdb::kBlockCacheTier, PageReader::Time::max()).IsIncomplete());
  EXPECT_EQ(page.size(), 1u);
}

TEST_F(PageReaderTest, DamageAtTheStartOfTheNextTableIsAnErrorAndNotTheEnd) {
  std::fstream(WriteTwoTables(*db_)) << "damage";
  for (const Column column : {Column::kRecords, Column::kHints, Column::kMeta, kLogColumn}) {
    const ScanRequest request{.column = column, .from = "y", .until = {}};
    Page page;
    EXPECT_TRUE(PageReader(*db_, db_->DefaultColumnFamily(), request).Read(&page).IsCorruption())
        << static_cast<int>(column);
    EXPECT_EQ(page.size(), 1u);
  }
}

TEST_F(PageReaderTest, FindsAllThatLivesAmongWhatIsDeleted) {
  EXPECT_EQ(ReadAll(50'000, 1000), live_) << "few are deleted";
  EXPECT_EQ(ReadAll(100, 1000), live_) << "many are";
  EXPECT_EQ(ReadAll(100, 3), live_);
}

TEST_F(PageReaderTest, SkipsShortAndLongRanges) {
  skip_to_ = [this](std::string_view key) {
    if (key == live_[1]) return live_[2];
    return key > live_[2] && key < live_[16] ? live_[16] : std::string();
  };
  for (const uint64_t skipped_max : {100, 50'000})
    EXPECT_EQ(ReadAll(skipped_max, 2), std::vector({live_[0], live_[2], live_[16]}));
}

TEST_F(PageReaderTest, DoesNotWalkOverDeletedKeysThatAreSkipped) {
  skip_to_ = [this](std::string_view key) {
    const auto next = std::ranges::lower_bound(live_, key);
    if (next == live_.end()) return std::string("\xff");
    return *next == key ? std::string() : *next;
  };
  const rocksdb::PerfLevel level = rocksdb::GetPerfLevel();
  rocksdb::SetPerfLevel(rocksdb::kEnableCount);
  rocksdb::get_perf_context()->Reset();
  EXPECT_EQ(ReadAll(50'000, 1000), live_);
  const uint64_t deleted = rocksdb::get_perf_context()->internal_delete_skipped_count;
  rocksdb::SetPerfLevel(level);
  EXPECT_GT(deleted, 0u);
  EXPECT_LT(deleted, 100 * live_.size()) << "a thousand lie between two that live";
}

TEST_F(PageReaderTest, GoesOnBehindAKeyOfManyVersions) {
  for (int i = 0; i < 500; ++i) ASSERT_TRUE(db_->Put({}, live_[3], "v").ok());
  skip_to_ = [](std::string_view) { return std::string(); };
  EXPECT_EQ(ReadAll(50'000, 5), live_);
}

TEST_F(PageReaderTest, EntriesThatAreNotTakenCountForTheLimit) {
  ScanRequest request;
  request.entries_max = 4;
  request.takes = [this](std::string_view key) { return key == live_[2]; };
  Page page;
  ASSERT_TRUE(PageReader(*db_, db_->DefaultColumnFamily(), request).Read(&page).ok());
  ASSERT_EQ(page.size(), 1u);
  EXPECT_EQ(page.front().key, live_[2]);
  EXPECT_EQ(page.next, live_[4]);
}

TEST_F(PageReaderTest, EndsWhereTheRangeEnds) {
  ScanRequest request;
  request.from = live_[2];
  request.until = live_[6];
  EXPECT_EQ(ReadAll(100, 1000, request), std::vector({live_[2], live_[3], live_[4], live_[5]}));
}

}  // namespace
}  // namespace kindred
