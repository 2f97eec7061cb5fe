#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "store/header.h"
#include "vlog/body_format.h"
#include "vlog/place.h"
#include "vlog/segment_table.h"

namespace kindred {
namespace {

RC_GTEST_PROP(Locator, ComesOffItsHeaderAsItWasAppended,
              (const std::string& content, uint64_t segment, uint32_t offset, uint64_t bytes,
               uint8_t patches)) {
  Locator locator{{segment, offset, bytes}, bytes / 2, patches};
  if (patches != 0) locator.patched_at = {segment / 2, offset / 2};
  std::string stored = MakeHeader(content);
  RC_ASSERT(!TakeLocator(&stored).has_value());
  locator.AppendTo(&stored);
  const Locator taken = TakeLocator(&stored).value_or(Locator());
  RC_ASSERT(stored == MakeHeader(content));
  RC_ASSERT(taken.place == locator.place);
  RC_ASSERT(taken.value_bytes == locator.value_bytes);
  RC_ASSERT(taken.patches == locator.patches);
  RC_ASSERT(taken.PatchesKey() == locator.PatchesKey());
}

TEST(Locator, OneThatDoesNotDecodeNamesNoSegment) {
  for (const char* bytes : {"\1", "\1\2\3", "\1\2\3\4\5", "\1\2\3\4\5\6\7\1", "\1\2\3\x80"}) {
    std::string stored = MakeHeader("h") + bytes;
    EXPECT_EQ(TakeLocator(&stored).value_or(Locator{{1}}).place.segment, 0u);
    EXPECT_EQ(stored, MakeHeader("h"));
  }
}

RC_GTEST_PROP(Listing, HasItsBodiesOneBehindTheOther,
              (uint64_t segment, uint32_t offset,
               const std::vector<std::pair<std::string, uint32_t>>& added)) {
  std::string listing;
  for (const auto& [key, bytes] : added) AddToListing(key, bytes, &listing);
  std::vector<ListedBody> bodies;
  RC_ASSERT(DecodeListing(ListingKey(segment, offset), listing, &bodies));
  RC_ASSERT(bodies.size() == added.size());
  BodyPlace place{segment, offset};
  for (size_t i = 0; i < added.size(); ++i) {
    place = {segment, place.end(), added[i].second};
    RC_ASSERT(bodies[i].key == added[i].first);
    RC_ASSERT(bodies[i].place == place);
  }
  if (listing.empty()) return;
  listing.pop_back();
  RC_ASSERT(!DecodeListing(ListingKey(segment, offset), listing, &bodies));
}

RC_GTEST_PROP(Listing, KeysAreInTheOrderOfTheirPlaces,
              (std::pair<uint64_t, uint32_t> one, std::pair<uint64_t, uint32_t> other)) {
  RC_ASSERT((ListingKey(one.first, one.second) < ListingKey(other.first, other.second)) ==
            (one < other));
}

// Some of them compress.
std::string AnyBody() {
  return *rc::gen::arbitrary<std::string>() + std::string(*rc::gen::inRange(0, 200), 'z');
}

RC_GTEST_PROP(StoredBody, DecodesBehindOtherBytes,
              (const std::string& key, const std::string& before)) {
  const std::string body = AnyBody();
  std::string bytes = before;
  EncodeBody(key, body, &bytes);
  RC_ASSERT(bytes.size() - before.size() <= StoredBytesMax(key, body));
  RC_ASSERT(IsWholeBody(key, bytes.substr(before.size())));
  std::string longer = bytes;
  RC_ASSERT(!DecodeBody(key, body.size() + 1000, before.size(), &longer));
  RC_ASSERT(DecodeBody(key, body.size(), before.size(), &bytes));
  RC_ASSERT(bytes == before + body);
}

RC_GTEST_PROP(StoredBody, IsWholeOnlyWithItsKeyItsPlaceAndAllItsBits, ()) {
  std::string stored;
  EncodeBody("key", AnyBody(), &stored);
  TogglePlace({7, 100}, {}, stored);
  const auto is_whole = [](const char* key, const BodyPlace& place, std::string bytes) {
    TogglePlace(place, {}, bytes);
    return IsWholeBody(key, bytes);
  };
  RC_ASSERT(is_whole("key", {7, 100}, stored));
  RC_ASSERT(!is_whole("kez", {7, 100}, stored));
  RC_ASSERT(!is_whole("key", {8, 100}, stored));
  RC_ASSERT(!is_whole("key", {7, 101}, stored));
  const size_t bit = *rc::gen::resize(100, rc::gen::inRange<size_t>(0, 8 * stored.size()));
  RC_ASSERT(!is_whole("key", {7, 100}, stored.substr(0, bit / 8)));
  stored[bit / 8] = static_cast<char>(stored[bit / 8] ^ 1 << bit % 8);
  RC_ASSERT(!is_whole("key", {7, 100}, stored));
}

TEST(StoredBody, IsCompressedIfThatPays) {
  std::string stored;
  EncodeBody("key", std::string(10'000, 'z'), &stored);
  EXPECT_LT(stored.size(), 100u);
}

RC_GTEST_PROP(SegmentTable, ItAndItsChangesDecodeToTheSame, ()) {
  std::vector<SegmentChange> changes(*rc::gen::inRange(0, 40)), decoded_changes;
  for (SegmentChange& change : changes) {
    change = {static_cast<SegmentChange::What>(*rc::gen::inRange(0, 4)),
              *rc::gen::inRange<uint64_t>(1, 6), *rc::gen::arbitrary<uint32_t>()};
  }
  RC_ASSERT(DecodeSegmentChanges(EncodeSegmentChanges(changes), &decoded_changes));
  SegmentTable table, replayed, decoded;
  for (const SegmentChange& change : changes) table.Apply(change);
  for (const SegmentChange& change : decoded_changes) replayed.Apply(change);
  RC_ASSERT(SegmentTable::Decode(replayed.Encode(), &decoded));
  RC_ASSERT(decoded.highest == table.highest);
  RC_ASSERT(decoded.segments.size() == table.segments.size());
  for (const auto& [segment, usage] : table.segments) {
    RC_ASSERT(decoded.Of(segment).used == usage.used);
    RC_ASSERT(decoded.Of(segment).live == usage.live);
  }
}

TEST(SegmentTable, ARemovedSegmentStaysAwayAndItsNumberIsRemembered) {
  using enum SegmentChange::What;
  SegmentTable table;
  for (const SegmentChange& change :
       {SegmentChange{kUse, 9, 100}, {kLive, 9, 100}, {kRemove, 9}, {kDead, 9, 1}, {kLive, 9, 1}})
    table.Apply(change);
  EXPECT_TRUE(table.segments.empty());
  EXPECT_EQ(table.highest, 9u);
  EXPECT_FALSE(SegmentTable::Decode("\1\4\1\1", &table));
  EXPECT_FALSE(SegmentTable::Decode("", &table));
}

RC_GTEST_PROP(LogFormats, GarbageIsNoBodyAndBreaksNoDecoder,
              (const std::string& key, std::string bytes, uint8_t value_bytes)) {
  RC_ASSERT(!IsWholeBody(key, bytes));
  std::vector<ListedBody> bodies;
  DecodeListing(key, bytes, &bodies);
  RC_ASSERT(bodies.size() <= bytes.size());
  SegmentTable table;
  SegmentTable::Decode(bytes, &table);
  std::string stored = kHeaderMark + bytes;
  TakeLocator(&stored);
  RC_ASSERT((kHeaderMark + bytes).starts_with(stored));
  bytes += key + "checksum";
  RC_ASSERT(!DecodeBody(key, value_bytes, 0, &bytes) || bytes.size() == value_bytes);
}

}  // namespace
}  // namespace kindred
