#include "directory/reserve.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "directory/disk_probe.h"
#include "tests/unit/common/system/temporary_directory.h"

namespace kindred {
namespace {

TEST(Reserve, TakesRoomUntilItIsGivenUp) {
  TemporaryDirectory directory;
  KeepReserve(directory.path(), 0);
  const auto file = std::filesystem::path(directory.path()) / kReserveName;
  ASSERT_TRUE(std::filesystem::exists(file));
  EXPECT_GT(std::filesystem::file_size(file), 0u);
  EXPECT_TRUE(GiveUpReserve(directory.path()));
  EXPECT_FALSE(std::filesystem::exists(file));
  EXPECT_FALSE(GiveUpReserve(directory.path()));
}

TEST(Reserve, IsNotMadeWhereThatLeavesTooLittle) {
  TemporaryDirectory directory;
  KeepReserve(directory.path(), FreeDiskBytes(directory.path()));
  EXPECT_FALSE(GiveUpReserve(directory.path()));
}

TEST(Reserve, IsGivenUpOnlyForWantOfRoom) {
  TemporaryDirectory directory;
  KeepReserve(directory.path(), 0);
  EXPECT_TRUE(ProbeDiskOrGiveUpReserve(directory.path(), 1000).ok());
  EXPECT_TRUE(GiveUpReserve(directory.path())) << "it was still there";
}

}  // namespace
}  // namespace kindred
