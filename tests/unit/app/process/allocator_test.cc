#include "process/allocator.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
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

// In KiB, as above.
AddressRange Freed(uintptr_t begin, uintptr_t joint, uintptr_t end) {
  const AddressRange page = PageFreedByMerge({kBase + begin * kKiB, kBase + joint * kKiB},
                                             {kBase + joint * kKiB, kBase + end * kKiB});
  if (page == AddressRange()) return page;
  return {(page.begin - kBase) / kKiB, (page.end - kBase) / kKiB};
}

TEST(PageFreedByMerge, IsThePageOfTheJoint) {
  EXPECT_EQ(Freed(0, 4, 2048), (AddressRange{0, 2048}));
  EXPECT_EQ(Freed(0, 5000, 9000), (AddressRange{4096, 6144}));
}

TEST(PageFreedByMerge, IsNothingIfAnyOfThePageMayBeInUse) {
  EXPECT_EQ(Freed(4, 1024, 4096), AddressRange());
  EXPECT_EQ(Freed(0, 1024, 2044), AddressRange());
}

TEST(PageFreedByMerge, IsNothingIfTheJointIsBetweenPages) {
  EXPECT_EQ(Freed(0, 2048, 4096), AddressRange());
}

// The allocator enlarges a block in place by merging it with the free memory behind it.
[[noreturn]] void EnlargeBlockAndExit() {
  KeepHugePagesWhole();
  constexpr size_t kStep = 5120 * kKiB;
  std::free(std::malloc(10 * kStep));
  KeepHugePagesWhole();  // for the arena that this has made
  char* block = nullptr;
  for (size_t bytes = kStep; bytes <= 8 * kStep; bytes += kStep) {
    block = static_cast<char*>(std::realloc(block, bytes));
    std::fill_n(block + bytes - kStep, kStep, 'x');
    if (std::count(block, block + bytes, 'x') != static_cast<ptrdiff_t>(bytes)) _exit(1);
  }
  _exit(0);
}

TEST(KeepHugePagesWholeDeathTest, ABlockThatGrowsKeepsItsContents) {
  EXPECT_EXIT(EnlargeBlockAndExit(), testing::ExitedWithCode(0), "");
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
