#include "rocks/huge_page_arena.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <cstring>
#include <fstream>
#include <sstream>
#include <string>

namespace kindred {
namespace {

constexpr size_t kMebibyte = 1u << 20;

// What the kernel was told about the mapping around `address`: the line VmFlags of smaps, proc(5).
std::string AdviceAt(const char* address) {
  const auto wanted = reinterpret_cast<uintptr_t>(address);
  std::ifstream smaps("/proc/self/smaps");
  std::string line;
  bool here = false;
  while (std::getline(smaps, line)) {
    uintptr_t begin = 0;
    uintptr_t end = 0;
    char dash = 0;
    std::istringstream words(line);
    if (words >> std::hex >> begin >> dash >> end && dash == '-') {
      here = begin <= wanted && wanted < end;
    } else if (here && line.starts_with("VmFlags:")) {
      return line + " ";
    }
  }
  return "";
}

TEST(HugePageArenaTest, PiecesAreApartAlignedAndCounted) {
  HugePageArena arena;
  char* one = arena.Allocate(3);
  char* two = arena.Allocate(HugePageArena::kAlignment);
  char* larger_than_a_block = arena.Allocate(20 * kMebibyte + 1);
  char* three = arena.Allocate(100);
  std::memset(larger_than_a_block, 'x', 20 * kMebibyte + 1);
  std::memset(one, 'a', 3);
  std::memset(two, 'b', HugePageArena::kAlignment);
  std::memset(three, 'c', 100);
  EXPECT_EQ(one[2], 'a');
  EXPECT_EQ(two[0], 'b');
  EXPECT_EQ(larger_than_a_block[20 * kMebibyte], 'x');
  for (char* piece : {one, two, three, larger_than_a_block}) {
    EXPECT_EQ(reinterpret_cast<uintptr_t>(piece) % HugePageArena::kAlignment, 0u);
  }
  EXPECT_EQ(arena.bytes(), 8 + 8 + (20 * kMebibyte + 8) + 104);
}

TEST(HugePageArenaTest, TheSystemIsAskedForHugePages) {
  if (!std::ifstream("/sys/kernel/mm/transparent_hugepage/enabled")) {
    GTEST_SKIP() << "this kernel has none";
  }
  HugePageArena arena;
  EXPECT_NE(AdviceAt(arena.Allocate(100)).find(" hg "), std::string::npos);
}

}  // namespace
}  // namespace kindred
