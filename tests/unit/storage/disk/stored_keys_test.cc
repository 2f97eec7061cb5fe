#include "disk/stored_keys.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "tests/fixtures/store_fixture.h"

namespace kindred {
namespace {

class StoredKeysTest : public testing::Test {
 protected:
  // As the commit thread does.
  void WriteNext() {
    const std::string key = "key" + std::to_string(written_++);
    rocksdb::WriteBatch batch;
    ASSERT_TRUE(batch.Put(database_->HandleOf(Column::kRecords), key, "v").ok());
    ASSERT_TRUE(database_->Write({}, &batch).ok());
    const uint64_t hashes[] = {StoredKeys::HashOf(key)};
    keys_.OnWritten(hashes);
  }
  void WriteUntilThereIsAFilter() {
    while (keys_.MayHave("absent")) {
      ASSERT_LT(written_, 1'000'000u);
      keys_.NoteMisses(100);
      WriteNext();
    }
  }
  size_t Denied() const {
    size_t denied = 0;
    for (size_t i = 0; i < written_; ++i)
      denied += keys_.MayHave("key" + std::to_string(i)) ? 0 : 1;
    return denied;
  }

  TemporaryDirectory directory_;
  std::unique_ptr<Database> database_ = *Database::Open(directory_.path(), SmallSettings());
  StoredKeys keys_{*database_, 1 << 20};
  size_t written_ = 0;
};

TEST_F(StoredKeysTest, KnowsWhatWasWrittenBeforeDuringAndAfterItsScan) {
  for (int i = 0; i < 20'000; ++i) WriteNext();
  EXPECT_TRUE(keys_.MayHave("absent")) << "nothing has been missed yet";
  WriteUntilThereIsAFilter();
  WriteNext();
  EXPECT_EQ(Denied(), 0u);
}

TEST_F(StoredKeysTest, BeginsAnewWhenTheDatabaseHas) {
  WriteUntilThereIsAFilter();
  keys_.Stop();
  keys_.Forget();
  EXPECT_TRUE(keys_.MayHave("absent"));
}

}  // namespace
}  // namespace kindred
