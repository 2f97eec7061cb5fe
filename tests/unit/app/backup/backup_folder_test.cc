#include "backup/backup_folder.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

TEST(BackupManifest, EveryFlippedBitAndEveryCutIsNoticed) {
  const BackupManifest manifest{7, 1'800'000'000'000, 12, 3456, UINT64_MAX, 6, 99};
  const std::string text = manifest.Encode();
  EXPECT_EQ(BackupManifest::Decode(text).value(), manifest);
  for (size_t bit = 0; bit < 8 * text.size(); ++bit) {
    std::string damaged = text;
    damaged[bit / 8] ^= static_cast<char>(1 << bit % 8);
    EXPECT_FALSE(BackupManifest::Decode(damaged).ok()) << bit;
    EXPECT_FALSE(BackupManifest::Decode(text.substr(0, bit / 8)).ok()) << bit;
  }
}

TEST(BackupManifest, ABackupCannotBuildOnItself) {
  EXPECT_FALSE(BackupManifest::Decode(BackupManifest{.number = 2, .parent = 2}.Encode()).ok());
}

}  // namespace

}  // namespace kindred
