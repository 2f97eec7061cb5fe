#include "rocks/page_cache_reads.h"

#include <gtest/gtest.h>

#include <string>

#include "base/bytes.h"
#include "base/random.h"
#include "tests/fixtures/database_fixture.h"

namespace kindred {

namespace {

class PageCacheReads : public DatabaseFixture {
 protected:
  void PutInFile(const std::string& key, size_t bytes) {
    Random random(1);
    for (value_.clear(); value_.size() < bytes;) ByteWriter(&value_).U64(random.Next());
    ASSERT_TRUE(database_.db->Put({}, records_, key, value_).ok());
    ASSERT_TRUE(database_.db->Flush({}, records_).ok());
  }
  bool Finds(const std::string& key) {
    rocksdb::ReadOptions options;
    options.fill_cache = false;
    std::string value;
    const rocksdb::Status status = database_.db->Get(options, records_, key, &value);
    EXPECT_FALSE(status.IsNotFound());
    return status.ok() && value == value_;
  }
  bool FindsAtOnce(const std::string& key) {
    PageCacheOnly scope;
    const bool finds = Finds(key);
    EXPECT_NE(finds, scope.is_refused());
    return finds;
  }

  std::string value_;
};

TEST_F(PageCacheReads, ServeABlockThatTheKernelHas) {
  PutInFile("k", 100);
  const bool finds = FindsAtOnce("k");
  EXPECT_EQ(finds, PageCacheOnly::IsSupported());
}

TEST_F(PageCacheReads, OpenNoFileAndLeaveNoErrorBehind) {
  PutInFile("blob", 8000);
  EXPECT_FALSE(FindsAtOnce("blob"));
  EXPECT_TRUE(Finds("blob"));
  EXPECT_EQ(FindsAtOnce("blob"), PageCacheOnly::IsSupported());
  EXPECT_TRUE(database_.errors->first().ok());
}

TEST_F(PageCacheReads, LeaveLargeValuesToOthers) {
  PutInFile("blob", PageCacheOnly::kReadBytesMax + 1);
  EXPECT_TRUE(Finds("blob"));
  EXPECT_FALSE(FindsAtOnce("blob"));
}

}  // namespace

}  // namespace kindred
