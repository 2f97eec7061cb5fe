#include "value/splices.h"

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

}  // namespace
}  // namespace kindred
