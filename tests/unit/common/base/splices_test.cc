#include "base/splices.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <string>

#include "base/hash.h"

namespace kindred {
namespace {

RC_GTEST_PROP(SplicesOfErasures, MakeAnyTextOfAnyOther, ()) {
  const auto texts = rc::gen::container<std::string>(rc::gen::element('a', 'b'));
  std::string bytes = *texts;
  const std::string after = *texts;
  RC_ASSERT(ApplySplices(SplicesOfErasures(bytes, after), &bytes));
  RC_ASSERT(bytes == after);
}

TEST(SplicesOfErasures, TakeAFewBytesForEachErasedEntry) {
  std::string bytes, after;
  for (int i = 0; i < 60; ++i) {
    const std::string entry = std::to_string(Hash64(std::to_string(i)) % 1'000'000) + "member:000" +
                              std::to_string(i) + "same score";
    bytes += entry;
    if (i % 5 != 2) after += entry;
  }
  const std::string splices = SplicesOfErasures(bytes, after);
  EXPECT_LE(splices.size(), 12 * 5u);
  ASSERT_TRUE(ApplySplices(splices, &bytes));
  EXPECT_EQ(bytes, after);
}

RC_GTEST_PROP(SplicesBetween, AreShortForAFewChanges, ()) {
  std::string bytes;
  for (int i = 0; i < 1000; ++i) bytes += std::to_string(Hash64(std::to_string(i)));
  std::string after = bytes;
  for (int changes = *rc::gen::inRange(0, 5); changes > 0; --changes) {
    after.replace(*rc::gen::resize(100, rc::gen::inRange<size_t>(0, after.size() + 1)),
                  *rc::gen::inRange<size_t>(0, 200), *rc::gen::inRange<size_t>(0, 60), 'x');
  }
  const auto change = SplicesBetween(bytes, after, 1000);
  RC_ASSERT(change.has_value() && ApplySplices(change->splices, &bytes));
  RC_ASSERT(bytes == after);
}

RC_GTEST_PROP(SplicesBetween, AreRightForTextsThatRepeatThemselves, ()) {
  const auto texts = rc::gen::scale(
      5, rc::gen::container<std::string>(rc::gen::weightedElement<char>({{30, 'a'}, {1, 'b'}})));
  std::string bytes = *texts;
  const std::string after = *texts;
  const auto change = SplicesBetween(bytes, after, SIZE_MAX);
  RC_ASSERT(change.has_value() && ApplySplices(change->splices, &bytes));
  RC_ASSERT(bytes == after);
}

TEST(Splices, ThoseThatDoNotFitChangeNothing) {
  std::string splices, bytes = "head:abc";
  AddSplice(0, "ab", "", &splices);
  AddSplice(1, "d", "", &splices);
  EXPECT_FALSE(ApplySplices(splices, &bytes, 5));
  EXPECT_EQ(bytes, "head:abc");
}

RC_GTEST_PROP(SplicesOfPage, MakeAPageOfAnotherAndAreShortForDistantChanges, ()) {
  std::string bytes;
  for (int i = 0; i < 100; ++i) bytes += std::to_string(Hash64(std::to_string(i)));
  std::string after = bytes;
  for (const size_t from : {1500, 800, 0})
    after.replace(from + *rc::gen::inRange(0, 200), *rc::gen::inRange(0, 30),
                  *rc::gen::inRange(0, 30), 'x');
  const std::string splices = SplicesOfPage(bytes, after);
  RC_ASSERT(splices.size() < 300u);
  RC_ASSERT(ApplySplices(splices, &bytes));
  RC_ASSERT(bytes == after);
}

}  // namespace
}  // namespace kindred
