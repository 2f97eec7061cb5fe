#include "base/edits.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace kindred {
namespace {

TEST(Edits, WhatLiesBeforeAnEditBehindTheEndIsZero) {
  std::string edits, bytes = "head:abc";
  AddEdit(1, "X", &edits);
  AddEdit(5, "Y", &edits);
  ASSERT_TRUE(ApplyEdits(edits, &bytes, 5));
  EXPECT_EQ(bytes, std::string("head:aXc\0\0Y", 11));
}

TEST(Edits, BrokenOnesChangeNothing) {
  std::string edits, far, bytes = "abc";
  AddEdit(0, "X", &edits);
  AddEdit(1, "YZ", &edits);
  edits.pop_back();
  AddEdit(size_t{1} << 60, "X", &far);
  EXPECT_FALSE(ApplyEdits(edits, &bytes));
  EXPECT_FALSE(ApplyEdits(far, &bytes));
  EXPECT_EQ(bytes, "abc");
}

TEST(Edits, ThereAreNoneForWhatIsShorterOrDiffersMuch) {
  EXPECT_EQ(EditsBetween("abc", "ab", 100), std::nullopt);
  EXPECT_EQ(EditsBetween(std::string(999, 'a'), std::string(999, 'b'), 100), std::nullopt);
  EXPECT_EQ(EditsBetween(std::string(999, 'a'), std::string(999, 'a'), 0), "");
}

RC_GTEST_PROP(Edits, ThoseBetweenTwoMakeTheSecondAndAreFew, (const std::string& appended)) {
  const auto below = [](size_t end) {
    return *rc::gen::resize(100, rc::gen::inRange<size_t>(0, end));
  };
  std::string before(1 + below(20'000), 'a');
  std::string after = before + appended;
  const size_t changes = below(5);
  for (size_t i = 0; i < changes; ++i) after[below(after.size())] = 'b';
  const auto edits = EditsBetween(before, after, appended.size() + 40 * changes);
  RC_ASSERT(edits.has_value());
  RC_ASSERT(ApplyEdits(*edits, &before));
  RC_ASSERT(before == after);
}

}  // namespace
}  // namespace kindred
