#include "value/change.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <string>
#include <string_view>

#include "value/type.h"

namespace kindred {
namespace {

// A word that changes letter by letter: an operation is an octet that is appended, or '-', which
// takes the last one away.
constexpr Kind kWord = Kind{14};
bool ChangeWord(std::string_view operations, std::string* word) {
  for (char operation : operations) {
    if (operation != '-') {
      word->push_back(operation);
    } else if (word->empty()) {
      return false;
    } else {
      word->pop_back();
    }
  }
  return true;
}
constexpr ValueType kWordType = {"word", ChangeWord};
const bool kAdded = (AddType(kWord, kWordType), true);

Record RecordOf(Kind kind, std::string bytes, uint64_t expires_ms = kNever) {
  return Put(Record(), {}, {{1, 1}, expires_ms, kind, true, false, std::move(bytes)});
}
constexpr uint64_t kNowMs = 1000;

class DraftTest : public testing::Test {
 protected:
  // What the key holds; "-" if it does not exist.
  static std::string Seen(Draft& draft) {
    const ValueView* value = draft.value();
    if (value == nullptr) return "-";
    const std::string expiry =
        value->expires_ms == kNever ? "" : "@" + std::to_string(value->expires_ms);
    return std::string(value->payload) + expiry;
  }
  // The one change of a draft makes of its record what the draft has shown.
  static void ExpectSameOf(Draft& draft, const Record& record) {
    const std::string seen = Seen(draft);
    Change change = draft.TakeChange();
    ASSERT_TRUE(change.Complete(Newest(record)));
    const Record next = RecordOf(change.kind, change.bytes, change.expires_ms);
    Draft after(next, kNowMs);
    EXPECT_EQ(Seen(after), seen);
  }
};

TEST_F(DraftTest, ShowsWhatTheRecordHolds) {
  const Record word = RecordOf(kWord, "ab", 5000), dead = RecordOf(kWord, "ab", 900);
  Draft lives(word, kNowMs), expired(dead, kNowMs), missing(Record{}, kNowMs);
  EXPECT_EQ(Seen(lives), "ab@5000");
  EXPECT_EQ(Seen(expired), "-");
  EXPECT_FALSE(lives.changed());
}

TEST_F(DraftTest, EachChangeSeesWhatThoseBeforeItHaveLeft) {
  const Record record = RecordOf(kWord, "ab");
  Draft draft(record, kNowMs);
  draft.Take(Change::Elements(*draft.value(), "-c"));
  EXPECT_EQ(Seen(draft), "ac");
  draft.Take(Change::Expire(*draft.value(), 5000));
  EXPECT_EQ(Seen(draft), "ac@5000");
  draft.Take(Change::Elements(*draft.value(), "d"));
  EXPECT_EQ(Seen(draft), "acd@5000");
  ExpectSameOf(draft, record);
}

TEST_F(DraftTest, PartsStayAPartAndAWholeStaysWhole) {
  const Record record = RecordOf(kWord, std::string(1000, 'x'));
  Draft draft(record, kNowMs);
  draft.Take(Change::Elements(*draft.value(), "a"));
  draft.Take(Change::Elements(*draft.value(), "b"));
  Change change = draft.TakeChange();
  EXPECT_EQ(change.what, Change::What::kDelta);
  EXPECT_EQ(change.bytes, "ab") << "however large the value";
  Draft other(record, kNowMs);
  other.Take(Change::Put({kWord, kNever, "new"}));
  other.Take(Change::Elements(*other.value(), "-"));
  EXPECT_EQ(other.TakeChange(), Change::Put({kWord, kNever, "ne"}));
}

TEST_F(DraftTest, ADeletionOfNothingIsNoneUnlessItBuriesSiblings) {
  const Record nothing;
  Draft draft(nothing, kNowMs);
  draft.Take(Change::Delete());
  EXPECT_FALSE(draft.changed());
  draft.Take(Change::Delete(), /*buries=*/true);
  EXPECT_TRUE(draft.changed());
}

TEST_F(DraftTest, WhatIsDeletedCanBePutAgain) {
  const Record record = RecordOf(kWord, "ab", 5000);
  Draft draft(record, kNowMs);
  draft.Take(Change::Delete());
  EXPECT_EQ(Seen(draft), "-");
  draft.Take(Change::Put({Kind::kString, kNever, "s"}));
  EXPECT_EQ(Seen(draft), "s");
}

TEST(Change, APartFitsOnlyAValueOfItsType) {
  Change delta = Change::Elements({kWord, kNever, "ab"}, "c");
  const Record text = RecordOf(Kind::kString, "ab"), empty = RecordOf(kWord, "");
  EXPECT_FALSE(Change(delta).Complete(nullptr));
  EXPECT_FALSE(Change(delta).Complete(Newest(text)));
  delta.bytes = "-";
  EXPECT_FALSE(delta.Complete(Newest(empty))) << "nor one that its operations do not fit";
}

TEST(Change, AStringHasNoOperations) {
  const Record text = RecordOf(Kind::kString, "ab");
  EXPECT_FALSE(Change::Elements({}, "c").Complete(Newest(text)));
  EXPECT_TRUE(Change::Expire({}, 5000).Complete(Newest(text)));
}

TEST(Change, AVersionIsTheChangeThatMakesIt) {
  const Version value = {{3, 4}, 5000, kWord, true, false, "ab", 0};
  const Version tombstone = {{3, 4}, 0, {}, true, false, {}, 0};
  EXPECT_EQ(VersionOf({3, 4}, ChangeOf(value), true), value);
  EXPECT_EQ(VersionOf({3, 4}, ChangeOf(tombstone), true), tombstone);
}

RC_GTEST_PROP(Change, ComesBackAsItWas, ()) {
  using What = Change::What;
  Change change;
  change.what = *rc::gen::element(What::kNone, What::kPut, What::kDelta, What::kDelete);
  if (change.what == What::kPut || change.what == What::kDelta) {
    change.kind = *rc::gen::element(Kind::kString, kWord);
    change.expires_ms = *rc::gen::arbitrary<uint64_t>();
    change.bytes = *rc::gen::arbitrary<std::string>();
  }
  std::string bytes;
  ByteWriter out(&bytes);
  change.Encode(out);
  ByteReader in(bytes);
  Change read;
  RC_ASSERT(Change::Decode(in, &read) && in.AtEnd());
  RC_ASSERT(read == change);
  for (size_t size = 0; size < bytes.size(); ++size) {
    ByteReader cut(std::string_view(bytes).substr(0, size));
    RC_ASSERT(!Change::Decode(cut, &read));
  }
}

}  // namespace
}  // namespace kindred
