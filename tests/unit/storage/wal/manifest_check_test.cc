#include "wal/manifest_check.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "base/random.h"
#include "tests/fixtures/store_fixture.h"
#include "wal/log_file_system.h"
#include "wal/log_format.h"
#include "wal/log_writer.h"
#include "wal/sync_mark.h"

namespace kindred {
namespace {

// A manifest of several blocks, all of whose records but the last were synced.
class ManifestCheck : public testing::TestWithParam<uint64_t> {
 protected:
  void SetUp() override {
    std::ofstream(directory_ / "CURRENT") << "MANIFEST-000007\n";
    std::unique_ptr<rocksdb::WritableFile> file;
    ASSERT_TRUE(LogAheadEnv()->NewWritableFile(path_, &file, rocksdb::EnvOptions()).ok());
    Random random(GetParam());
    LogWriter writer;
    while (whole_.size() < 2 * kLogBlockBytes + 100) {
      begins_.push_back(whole_.size());
      const size_t size = 1 + random.Below(random.Below(2) == 0 ? 10 : 8000);
      whole_ += writer.Append(std::string(size, 'r'));
      ASSERT_TRUE(file->Append(whole_.substr(begins_.back())).ok());
    }
    ASSERT_TRUE(file->Sync().ok());
    synced_ = whole_.size();
    whole_ += writer.Append("not synced");
  }

  std::optional<uint64_t> DamageIn(const std::string& bytes) {
    std::ofstream(path_, std::ios::binary) << bytes;
    return FindManifestDamage(directory_.path());
  }

  TemporaryDirectory directory_;
  const std::string path_ = directory_ / "MANIFEST-000007";
  std::string whole_;
  size_t synced_ = 0;
  std::vector<size_t> begins_;  // of the synced records
};

INSTANTIATE_TEST_SUITE_P(Seeds, ManifestCheck, testing::Range<uint64_t>(1, 4));

TEST_P(ManifestCheck, ACrashMayTearWhatWasNotSynced) {
  for (size_t bytes = synced_; bytes <= whole_.size(); ++bytes) {
    EXPECT_EQ(DamageIn(whole_.substr(0, bytes)), std::nullopt) << bytes;
    EXPECT_EQ(DamageIn(whole_.substr(0, bytes) + std::string(9, '\0') + "later"), std::nullopt);
  }
}

TEST_P(ManifestCheck, ALostEndIsDamage) {
  for (const size_t begin : begins_) EXPECT_EQ(DamageIn(whole_.substr(0, begin)), begin);
  EXPECT_NE(DamageIn(whole_.substr(0, synced_ - 1)), std::nullopt);
}

TEST_P(ManifestCheck, ZerosOrGarbageOverAnyHeaderAreDamage) {
  for (const size_t begin : begins_) {
    for (const char byte : {'\0', '\x7f'}) {
      // A header may follow the padding of a block.
      constexpr size_t kBytes = 2 * kFragmentHeaderBytes;
      EXPECT_EQ(DamageIn(std::string(whole_).replace(begin, kBytes, kBytes, byte)), begin);
    }
  }
}

TEST_P(ManifestCheck, TheMarksOfOtherFilesSayNothingOfIt) {
  SyncMarkWriter(directory_.path(), MarkedFile::kLog, 7).OnSynced(1);
  EXPECT_EQ(DamageIn(""), 0u);
  SyncMarkWriter(directory_.path(), MarkedFile::kManifest, 6).OnSynced(synced_);
  EXPECT_EQ(DamageIn(""), std::nullopt);
  EXPECT_EQ(ReadSyncMark(directory_.path(), MarkedFile::kLog).value_or(SyncMark()).bytes, 1u);
}

}  // namespace
}  // namespace kindred
