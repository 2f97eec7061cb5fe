#include "topology/colocation.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <string>

#include "base/glob.h"

namespace kindred {
namespace {

Colocation Of(std::string_view text) { return Colocation::Parse(text).value(); }

TEST(Colocation, KeysThatBeginAlikeShareASlot) {
  const Colocation queues = Of("bull:*:");
  EXPECT_EQ(queues.HashInputOf("bull:mail:wait"), "bull:mail:");
  EXPECT_EQ(queues.SlotOf("bull:mail:wait"), queues.SlotOf("bull:mail:active:7"));
  EXPECT_NE(queues.SlotOf("bull:mail:wait"), queues.SlotOf("bull:image:wait"));
}

TEST(Colocation, WhatNoPatternMatchesIsHashedWhole) {
  const Colocation queues = Of("bull:*: rq:job:");
  for (const std::string_view key : {"bull:mail", "my:bull:mail:wait", "rq:jo", "", "user:1"}) {
    EXPECT_EQ(queues.HashInputOf(key), key);
    EXPECT_EQ(queues.SlotOf(key), KeySlot(key));
  }
  EXPECT_EQ(queues.HashInputOf("rq:job:1"), "rq:job:") << "a * is no must";
}

TEST(Colocation, AHashTagGoesFirst) {
  EXPECT_EQ(Of("bull:*:").SlotOf("bull:{mail}:wait"), KeySlot("mail"));
  EXPECT_EQ(Of("bull:*:").HashInputOf("bull:{}:wait"), "bull:{}:") << "that is none";
}

TEST(Colocation, TheFirstPatternThatMatchesCounts) {
  EXPECT_EQ(Of("a:*:*: a:").HashInputOf("a:b:c:d"), "a:b:c:");
  EXPECT_EQ(Of("a: a:*:*:").HashInputOf("a:b:c:d"), "a:");
}

TEST(Colocation, IsTheSameHoweverItWasWritten) {
  EXPECT_EQ(Of("  bull:*:   rq: "), Of("bull:*: rq:"));
  EXPECT_EQ(Of("  bull:*:   rq: ").digest(), Of("bull:*: rq:").digest());
  EXPECT_NE(Of("rq:").digest(), Colocation().digest());
  EXPECT_EQ(Of(" "), Colocation());
}

TEST(Colocation, RefusesWhatHasNoEndAndWhatIsTooLong) {
  EXPECT_EQ(Colocation::Parse("rq: bull:*").status().message(),
            "pattern bull:* has to end with a delimiter, such as bull:*:");
  EXPECT_FALSE(Colocation::Parse("*").ok());
  EXPECT_TRUE(Colocation::Parse(std::string(kColocationBytesMax, 'a')).ok());
  EXPECT_FALSE(Colocation::Parse(std::string(kColocationBytesMax + 1, 'a')).ok());
}

TEST(Colocation, OnlyKeysThatOnePatternMatchesHaveAnotherSlot) {
  const Colocation before = Of("bull:*: rq:"), after = Of("bull:*: job:");
  for (const std::string_view key : {"user:1", "bull:mail:wait", "rq:{7}:a", "rq:", ""}) {
    EXPECT_TRUE(before.PlacesAlike(after, key)) << key;
  }
  EXPECT_FALSE(before.PlacesAlike(after, "rq:1"));
  EXPECT_FALSE(before.PlacesAlike(after, "job:1"));
}

rc::Gen<std::string> TextOf(std::string_view characters) {
  return rc::gen::container<std::string>(
      rc::gen::elementOf(std::string(characters.begin(), characters.end())));
}

// Its slow twin: the shortest beginning of the key that the pattern, read as a glob, matches whole.
RC_GTEST_PROP(Colocation, MatchesTheShortestBeginning, ()) {
  const std::string pattern = *TextOf("a:*") + ":";
  const std::string key = *TextOf("ab::");
  std::string_view expected = key;
  for (size_t size = 1; size <= key.size(); ++size) {
    const std::string_view beginning = std::string_view(key).substr(0, size);
    if (!GlobMatch(pattern, beginning, /*ignore_case=*/false)) continue;
    expected = beginning;
    break;
  }
  RC_ASSERT(Of(pattern).HashInputOf(key) == expected);
}

RC_GTEST_PROP(Colocation, WhatFollowsTheBeginningDoesNotMatter, ()) {
  const Colocation colocation = Of(*TextOf("a:*") + ":");
  const std::string key = *TextOf("ab::");
  const std::string beginning(colocation.HashInputOf(key));
  if (colocation.HashInputOf(beginning + "x") != beginning) return;  // no pattern matches it
  RC_ASSERT(colocation.SlotOf(beginning + *TextOf("ab:")) == colocation.SlotOf(key));
}

RC_GTEST_PROP(Colocation, PlacesAlikeWhatHasTheSameSlot, ()) {
  const Colocation one = Of(*TextOf("a:*") + ":"), other = Of(*TextOf("a:*") + ":");
  const std::string key = *TextOf("ab:{}");
  RC_ASSERT(one.PlacesAlike(other, key) == (one.SlotOf(key) == other.SlotOf(key)));
}

}  // namespace
}  // namespace kindred
