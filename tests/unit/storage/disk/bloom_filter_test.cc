#include "disk/bloom_filter.h"

#include <gtest/gtest.h>

#include <string>

#include "base/hash.h"

namespace kindred {
namespace {

TEST(BloomFilter, HasAllThatWasAddedAndLittleElse) {
  constexpr size_t kCapacity = 50'000;
  BloomFilter filter(kCapacity);
  const auto hash = [](size_t i) { return Hash64(std::to_string(i)); };
  for (size_t i = 0; i < 2 * kCapacity; ++i) filter.Add(hash(i % kCapacity));
  EXPECT_FALSE(filter.is_full()) << "a key counts once";
  size_t found = 0, passed = 0;
  for (size_t i = 0; i < kCapacity; ++i) {
    found += filter.MayHave(hash(i)) ? 1 : 0;
    passed += filter.MayHave(hash(kCapacity + i)) ? 1 : 0;
  }
  EXPECT_EQ(found, kCapacity);
  EXPECT_LT(passed, kCapacity / 60);
}

}  // namespace
}  // namespace kindred
