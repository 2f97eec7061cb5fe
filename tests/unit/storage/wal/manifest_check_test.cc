#include "wal/manifest_check.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/random.h"
#include "wal/log_format.h"

namespace kindred {
namespace {

struct Fragments {
  std::string block;
  std::vector<size_t> offsets;
};

Fragments RandomFragments(uint64_t seed) {
  Random random(seed);
  Fragments fragments;
  for (int count = 0; count < 8; ++count) {
    std::string data(random.Below(count == 3 ? 400 : 60), '\0');
    for (char& byte : data) byte = static_cast<char>(random.Below(2) * random.Below(256));
    const uint64_t header = FragmentChecksum(FragmentType::kFull, data) | data.size() << 32 |
                            static_cast<uint64_t>(FragmentType::kFull) << 48;
    fragments.offsets.push_back(fragments.block.size());
    for (size_t i = 0; i < kFragmentHeaderBytes; ++i)
      fragments.block.push_back(static_cast<char>(header >> (8 * i)));
    fragments.block += data;
  }
  return fragments;
}

class ManifestCheck : public testing::TestWithParam<uint64_t> {
 protected:
  const Fragments whole_ = RandomFragments(GetParam());
};

INSTANTIATE_TEST_SUITE_P(Seeds, ManifestCheck, testing::Range<uint64_t>(1, 6));

TEST_P(ManifestCheck, ACrashMayCutItAnywhere) {
  for (size_t bytes = 0; bytes <= whole_.block.size(); ++bytes)
    EXPECT_FALSE(HasDamagedLength(whole_.block.substr(0, bytes))) << bytes;
}

TEST_P(ManifestCheck, APowerCutMayLeaveZerosBeforeALaterPart) {
  std::string block = whole_.block;
  block.replace(whole_.offsets[3], 10, 10, '\0');
  EXPECT_FALSE(HasDamagedLength(block));
}

TEST_P(ManifestCheck, ALengthPastTheEndIsDamageInAnyFragment) {
  for (const size_t offset : whole_.offsets) {
    std::string block = whole_.block;
    block[offset + 5] ^= 0x10;
    EXPECT_TRUE(HasDamagedLength(block)) << offset;
  }
}

TEST_P(ManifestCheck, AnOverwrittenHeaderIsDamageIfAWholeFragmentFollows) {
  for (size_t i = 0; i + 1 < whole_.offsets.size(); ++i) {
    std::string block = whole_.block;
    block.replace(whole_.offsets[i], kFragmentHeaderBytes, "damaged");
    EXPECT_TRUE(HasDamagedLength(block)) << i;
  }
}

}  // namespace
}  // namespace kindred
