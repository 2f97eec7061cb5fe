#include "repair/key_ranges.h"

#include <algorithm>
#include <span>

namespace kindred {
namespace {

using Items = std::span<const RangeTell::Item>;

// Of a million keys that differ in ten, their digests and the keys of ten ranges take about as many
// bytes.
constexpr size_t kRangeKeys = 200;

// The shortest text that is above `before` and not above `key`. REQUIRES: before < key
std::string Between(const std::string& before, const std::string& key) {
  const auto differ = std::ranges::mismatch(before, key).in2;
  return {key.begin(), differ + 1};
}

// Those in [from, until); an empty `until` is the end.
Items ItemsBetween(Items items, const std::string& from, const std::string& until) {
  const auto begin = std::ranges::lower_bound(items, from, {}, &RangeTell::Item::key);
  const auto end = until.empty()
                       ? items.end()
                       : std::ranges::lower_bound(items, until, {}, &RangeTell::Item::key);
  return begin < end ? Items(begin, end) : Items();
}

uint64_t DigestOf(Items items) {
  uint64_t digest = 0;
  for (const RangeTell::Item& item : items) digest += item.hash;
  return digest;
}

const std::string& EndOf(const RangeAsk& ask, size_t number) {
  return number + 1 < ask.ranges.size() ? ask.ranges[number + 1].from : ask.until;
}

void Compare(Items ours, Items theirs, KeyHashes* differing) {
  size_t next = 0;
  for (const RangeTell::Item& item : ours) {
    for (; next < theirs.size() && theirs[next].key < item.key; ++next) {
      differing->push_back(theirs[next]);
    }
    const bool both = next < theirs.size() && theirs[next].key == item.key;
    const uint64_t hash = both ? theirs[next++].hash : 0;
    if (hash != item.hash) differing->push_back({item.key, hash});
  }
  differing->insert(differing->end(), theirs.begin() + static_cast<ptrdiff_t>(next), theirs.end());
}

}  // namespace

std::vector<RangeAsk::Range> CutIntoRanges(const std::string& from, const KeyHashes& ours) {
  std::vector<RangeAsk::Range> ranges = {{from, 0}};
  for (size_t i = 0; i < ours.size(); ++i) {
    if (i != 0 && i % kRangeKeys == 0) ranges.push_back({Between(ours[i - 1].key, ours[i].key), 0});
    ranges.back().digest += ours[i].hash;
  }
  return ranges;
}

std::string EndOfPage(const KeyHashes& ours, const std::string& next) {
  return ours.empty() ? next : Between(ours.back().key, next);
}

RangeTell TellRanges(const RangeAsk& ask, const KeyHashes& ours, const std::string& next) {
  RangeTell tell{ask.id, ask.ranges.front().from, {}, next};
  for (size_t i = 0; i < ask.ranges.size(); ++i) {
    const std::string& from = ask.ranges[i].from;
    if (!next.empty() && from >= next) break;
    const bool is_whole = next.empty() || EndOf(ask, i) <= next;
    const Items items = ItemsBetween(ours, from, EndOf(ask, i));
    if (is_whole && DigestOf(items) == ask.ranges[i].digest) continue;
    tell.ranges.push_back({i, {items.begin(), items.end()}});
  }
  return tell;
}

KeyHashes DifferencesOf(const RangeAsk& ask, const KeyHashes& ours, const RangeTell& tell) {
  KeyHashes differing;
  for (const RangeTell::Range& range : tell.ranges) {
    if (range.number >= ask.ranges.size()) continue;
    const std::string& end = EndOf(ask, range.number);
    const bool is_cut = !tell.next.empty() && tell.next < end;
    Compare(ItemsBetween(ours, ask.ranges[range.number].from, is_cut ? tell.next : end),
            range.items, &differing);
  }
  return differing;
}

}  // namespace kindred
