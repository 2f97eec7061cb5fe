#include "causal/shared_bytes.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "base/edits.h"
#include "base/random.h"
#include "causal/bytes_view.h"

namespace kindred {
namespace {

TEST(SharedBytes, CopiesOfLargeOnesShareTheirMemoryButNoChange) {
  const std::string large(SharedBytes::kSharedMin, 'x');
  SharedBytes one = large;
  const SharedBytes other = one;
  EXPECT_EQ(&one.str(), &other.str());
  one.Assign("small");
  EXPECT_EQ(one, "small");
  EXPECT_EQ(other, large);
}

TEST(SharedBytes, AreCopiedOnReleaseOnlyIfOthersShareThem) {
  const std::string large(SharedBytes::kSharedMin, 'x');
  SharedBytes last(large);
  const void* const memory = last.str().data();
  EXPECT_EQ(SharedBytes(last).Release(0), large);
  EXPECT_EQ(last, large);
  EXPECT_EQ(static_cast<const void*>(std::move(last).Release(0).data()), memory);
}

std::string EditAt(size_t offset, std::string_view bytes) {
  std::string edits;
  AddEdit(offset, bytes, &edits);
  return edits;
}

TEST(SharedBytes, EditsAgreeWithThoseOfAPlainStringAndLeaveEarlierVersionsAlone) {
  Random random(1);
  std::string plain(SharedBytes::kEditedMin - 100, 'x');
  SharedBytes bytes = plain;
  for (int step = 0; step < 1000; ++step) {
    SCOPED_TRACE(step);
    const SharedBytes before = bytes;
    std::string plain_before = plain;
    const std::string text(random.Below(step % 10 == 0 ? 2000 : 3), static_cast<char>(step % 3));
    const std::string edits = EditAt(random.Below(plain.size() + 3000), text);
    ASSERT_TRUE(bytes.Edit(edits) && ApplyEdits(edits, &plain));
    ASSERT_TRUE(BytesView(bytes) == plain && BytesView(before) == plain_before);
    ASSERT_TRUE(bytes == SharedBytes(plain));
    ASSERT_EQ(bytes == before, plain == plain_before);
    ASSERT_TRUE(ApplyEdits(bytes.EditsSince(before, SIZE_MAX).value(), &plain_before));
    ASSERT_TRUE(plain_before == plain);
    std::string encoded;
    ByteWriter out(&encoded);
    bytes.Encode(out);
    ASSERT_TRUE(ByteReader(encoded).Bytes() == plain);
  }
}

TEST(SharedBytes, ManyEditsTakeBoundedMemory) {
  constexpr size_t kSize = 1 << 20;
  SharedBytes bytes = std::string(kSize, 'x');
  for (size_t offset = 0; offset < kSize; offset += 300) {
    ASSERT_TRUE(bytes.Edit(EditAt(offset, "y")));
    ASSERT_LT(bytes.capacity(), kSize + kSize / 3);
  }
}

TEST(SharedBytes, AnEditIsFoundByItsChunkAndCanBeTakenBack) {
  const SharedBytes before = std::string(SharedBytes::kEditedMin, 'x');
  SharedBytes after = before;
  EXPECT_FALSE(after.Edit("\xff"));
  ASSERT_TRUE(after.Edit(EditAt(777, "y")));
  EXPECT_EQ(after.EditsSince(before, 100), EditAt(777, "y"));
  EXPECT_EQ(before.EditsSince(after, 100), EditAt(777, "x"));
  EXPECT_EQ(after.EditsSince(before, 2), std::nullopt);
}

}  // namespace
}  // namespace kindred
