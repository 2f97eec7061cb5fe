#include "store/stored_digests.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "base/random.h"

namespace kindred {
namespace {

using What = DigestChange::What;

TEST(StoredDigests, OnlySlotsThatWereCountedAreKnown) {
  StoredDigests digests;
  digests.Apply({5, 0, 1, What::kAdd});
  digests.Apply({10, 1, 2, What::kSet});
  digests.Apply({UINT64_MAX, UINT32_MAX, 2, What::kAdd});
  digests.Apply({5, 0, 3, What::kAdd});
  EXPECT_EQ(digests.Known(), (std::vector<DigestChange>{{9, 0, 2, What::kSet}}));
  digests.Apply(kForgetDigests);
  EXPECT_TRUE(digests.Known().empty());
}

TEST(StoredDigests, RandomChangesComeBackAndCutOffBytesAreRefused) {
  Random random(1);
  for (int round = 0; round < 200; ++round) {
    std::vector<DigestChange> changes(random.Below(5)), back;
    for (DigestChange& change : changes) {
      change = {random.Next(), static_cast<uint32_t>(random.Next()),
                static_cast<uint16_t>(random.Below(16384)), static_cast<What>(random.Below(3))};
    }
    const std::string bytes = EncodeDigestChanges(changes);
    ASSERT_TRUE(DecodeDigestChanges(bytes, &back));
    EXPECT_EQ(back, changes);
    EXPECT_FALSE(DecodeDigestChanges(bytes.substr(0, random.Below(bytes.size())), &back));
  }
}

TEST(StoredDigests, ASlotThatDoesNotExistIsRefused) {
  StoredDigests digests;
  EXPECT_FALSE(StoredDigests::Decode(EncodeDigestChanges({{1, 0, 16384, What::kSet}}), &digests));
}

}  // namespace
}  // namespace kindred
