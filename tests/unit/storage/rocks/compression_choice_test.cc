#include "rocks/compression_choice.h"

#include <gtest/gtest.h>

#include <string>

#include "base/random.h"
#include "rocks/rocks_options.h"
#include "tests/fixtures/database_fixture.h"

namespace kindred {

namespace {

class CompressionChoiceTest : public DatabaseFixture {
 protected:
  // About 1,500 blocks, so that some are sampled.
  void FlushValuesOf(uint64_t letters) {
    Random random(1);
    std::string value(4000, 0);
    for (int key = 0; key < 1500; ++key) {
      for (char& letter : value) letter = static_cast<char>(random.Below(letters));
      ASSERT_TRUE(database_.db->Put({}, records_, std::to_string(key), value).ok());
    }
    ASSERT_TRUE(database_.db->Flush({}, records_).ok());
  }
};

TEST_F(CompressionChoiceTest, FollowsWhatIsWritten) {
  FlushValuesOf(256);
  EXPECT_FALSE(database_.compression->prefers_dense());
  FlushValuesOf(16);
  EXPECT_TRUE(database_.compression->prefers_dense());
}

TEST_F(CompressionChoiceTest, IsUnderstoodByRocksDb) {
  for (const bool dense : {false, true}) {
    ASSERT_TRUE(database_.db->SetOptions(records_, LastLevelCompression(dense)).ok());
    EXPECT_EQ(database_.db->GetOptions(records_).bottommost_compression == rocksdb::kZSTD, dense);
  }
}

}  // namespace

}  // namespace kindred
