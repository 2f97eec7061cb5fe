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

}  // namespace
}  // namespace kindred
