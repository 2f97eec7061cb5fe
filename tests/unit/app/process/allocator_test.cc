#include "process/allocator.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <thread>

namespace kindred {
namespace {

constexpr uintptr_t kKiB = 1024;
constexpr uintptr_t kPage = 2048 * kKiB;
constexpr uintptr_t kBase = 100 * kPage;

// In KiB from the beginning of a huge page.
AddressRange Returned(uintptr_t begin, uintptr_t end) {
  const AddressRange part = PartToReturn({kBase + begin * kKiB, kBase + end * kKiB});
  if (part == AddressRange()) return part;
  return {(part.begin - kBase) / kKiB, (part.end - kBase) / kKiB};
}

TEST(IsAfterBurst, MoreIsFreeThanInUseAndItIsWorthReturning) {
  constexpr uint64_t kMiB = 1024 * kKiB;
  EXPECT_TRUE(IsAfterBurst(25 * kMiB, 10 * kMiB));
  EXPECT_FALSE(IsAfterBurst(25 * kMiB, 100 * kMiB));
  EXPECT_FALSE(IsAfterBurst(3 * kMiB, 1 * kMiB));
}

TEST(PartToReturn, WholePagesAllGo) {
  EXPECT_EQ(Returned(0, 2048), (AddressRange{0, 2048}));
  EXPECT_EQ(Returned(2048, 8192), (AddressRange{2048, 8192}));
}

TEST(PartToReturn, OfABrokenPageHalfGoesOrNothing) {
  EXPECT_EQ(Returned(1024, 4096), (AddressRange{1024, 4096}));
  EXPECT_EQ(Returned(1028, 4096), (AddressRange{2048, 4096}));
  EXPECT_EQ(Returned(0, 3072), (AddressRange{0, 3072}));
  EXPECT_EQ(Returned(0, 3068), (AddressRange{0, 2048}));
  EXPECT_EQ(Returned(1500, 4500), (AddressRange{2048, 4096}));
}

TEST(PartToReturn, LessThanHalfAPageStays) {
  EXPECT_EQ(Returned(4, 8), AddressRange());
  EXPECT_EQ(Returned(500, 1500), AddressRange());
  EXPECT_EQ(Returned(500, 1524), (AddressRange{500, 1524}));
  EXPECT_EQ(Returned(1100, 2000), AddressRange());
  EXPECT_EQ(Returned(1100, 3000), AddressRange());  // 948 and 952 KiB of two pages
}

// Each block is freed by a new thread that allocates nothing, as some of RocksDB's do. The blocks
// are neighbours, so the allocator merges them. A deadlock is ended by the alarm.
[[noreturn]] void FreeInNewThreadsAndExit() {
  alarm(20);
  KeepHugePagesWhole();
  std::array<void*, 16> blocks{};
  for (void*& block : blocks) block = std::malloc(64 * kKiB);
  for (void* block : blocks) std::thread([block] { std::free(block); }).join();
  _exit(0);
}

TEST(KeepHugePagesWholeDeathTest, AThreadMayFreeBeforeItHasAllocated) {
  EXPECT_EXIT(FreeInNewThreadsAndExit(), testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace kindred
