#include "store/patch.h"

#include <gtest/gtest.h>

#include "base/edits.h"

namespace kindred {
namespace {

TEST(Patch, ItCountsOnceAndOnlyForItsOwnValue) {
  std::string edits, value = "v9:abc", other = "v8:abc";
  AddEdit(2, "XY", &edits);
  const std::string patch = MakePatch("v9:", "v10:", edits);
  EXPECT_TRUE(ApplyPatch(patch, &value));
  EXPECT_FALSE(ApplyPatch(patch, &value));
  EXPECT_EQ(value, "v10:abXY");
  EXPECT_FALSE(ApplyPatch(patch, &other));
  EXPECT_EQ(other, "v8:abc");
}

TEST(Patch, HeadsMayShrinkAndGrowInARow) {
  PatchedValue value("first:");
  std::string head = "first:";
  size_t offset = 0;
  for (const char* next : {"2:", "3rd:", "the fourth:", "5:"}) {
    std::string edits;
    AddEdit(offset++, {next, 1}, &edits);
    EXPECT_TRUE(value.Apply(MakePatch(head, next, edits)));
    head = next;
  }
  EXPECT_EQ(std::move(value).Finish(), "5:23t5");
}

}  // namespace
}  // namespace kindred
