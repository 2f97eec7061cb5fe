#include "disk/summary_log.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "directory/data_directory.h"
#include "tests/unit/common/system/temporary_directory.h"

namespace kindred {
namespace {

class CountLogTest : public testing::Test {
 protected:
  CountLogTest() { EXPECT_TRUE(log_.Load(database_.db.get(), meta()).ok()); }
  ~CountLogTest() override {
    for (auto* handle : database_.handles) {
      EXPECT_TRUE(database_.db->DestroyColumnFamilyHandle(handle).ok());
    }
  }

  void Append(const std::vector<CountChange>& changes) {
    rocksdb::WriteBatch batch;
    log_.Append(changes, meta(), &batch);
    ASSERT_TRUE(database_.db->Write(rocksdb::WriteOptions(), &batch).ok());
  }
  Counts Loaded() {
    CountLog other;
    EXPECT_TRUE(other.Load(database_.db.get(), meta()).ok());
    return other.summary();
  }
  rocksdb::ColumnFamilyHandle* meta() const {
    return database_.handles[static_cast<size_t>(Column::kMeta)];
  }

  TemporaryDirectory directory_;
  OpenDatabase database_ = *OpenDataDirectory(directory_.path(), {});
  CountLog log_;
};

TEST_F(CountLogTest, LoadsWhatWasAppended) {
  Append({{1, 0, 5, 2, false}, {2, 0, 1, 0, false}});
  Append({});
  Append({{1, 0, -1, 0, false}});
  EXPECT_EQ(Loaded().all(), log_.summary().all());
  EXPECT_EQ(Loaded().Of(1, 0), (Counts::Number{4, 2}));
}

TEST_F(CountLogTest, EntriesOfOlderGenerationsDoNotCount) {
  for (int i = 0; i < 10; ++i) Append({{1, 0, 1, 0, false}});
  rocksdb::WriteBatch batch;
  log_.AppendSnapshot(meta(), &batch);
  ASSERT_TRUE(database_.db->Write(rocksdb::WriteOptions(), &batch).ok());
  EXPECT_EQ(Loaded().Of(1, 0).keys, 10);
  Append({{1, 0, 1, 0, false}});
  EXPECT_EQ(Loaded().Of(1, 0).keys, 11);
}

TEST_F(CountLogTest, SnapshotsAreWrittenAsTheLogGrows) {
  for (int i = 0; i < 10'000; ++i) Append({{static_cast<uint16_t>(i % 50), 1, 1, 1, false}});
  EXPECT_EQ(Loaded().all(), log_.summary().all());
  EXPECT_EQ(Loaded().Of(7, 1), (Counts::Number{200, 200}));
}

TEST_F(CountLogTest, ALogGoesOnAfterALoad) {
  Append({{1, 0, 1, 0, false}});
  CountLog other;
  ASSERT_TRUE(other.Load(database_.db.get(), meta()).ok());
  rocksdb::WriteBatch batch;
  other.Append({{1, 0, 1, 0, false}}, meta(), &batch);
  ASSERT_TRUE(database_.db->Write(rocksdb::WriteOptions(), &batch).ok());
  EXPECT_EQ(Loaded().Of(1, 0).keys, 2);
}

// As version 1 of the numbers has it: a snapshot with 3 keys of slot 7, of which 2 expire, and then
// one of each more. What is appended now comes on top.
TEST_F(CountLogTest, GoesOnWithWhatAnOlderVersionHasWritten) {
  const std::string generation("\x01\0\0\0\0\0\0\0\x05", 9);
  const std::string snapshot = generation + std::string("\x01\x01\x00\x07\x00\x06\x04", 7);
  const std::string change = generation + std::string("\x01\x01\x00\x07\x00\x00\x02\x02", 8);
  const std::string position(8, '\0');
  const rocksdb::WriteOptions options;
  ASSERT_TRUE(database_.db->Put(options, meta(), "counts", snapshot).ok());
  ASSERT_TRUE(database_.db->Put(options, meta(), "counts-log/" + position, change).ok());
  ASSERT_TRUE(log_.Load(database_.db.get(), meta()).ok());
  EXPECT_EQ(log_.summary().Of(7, 0), (Counts::Number{4, 3, 3, 0}));
  Append({{7, 0, 1, 1, false, 9000}});
  EXPECT_EQ(Loaded().Of(7, 0), (Counts::Number{5, 4, 3, 9000}));
}

TEST_F(CountLogTest, ForeignBytesAreAnError) {
  ASSERT_TRUE(database_.db->Put(rocksdb::WriteOptions(), meta(), "counts", "nonsense").ok());
  CountLog other;
  EXPECT_FALSE(other.Load(database_.db.get(), meta()).ok());
}

}  // namespace
}  // namespace kindred
