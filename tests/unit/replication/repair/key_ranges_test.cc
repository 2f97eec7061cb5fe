#include "repair/key_ranges.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <iterator>
#include <map>
#include <string>
#include <utility>

#include "base/hash.h"
#include "message/message_codec.h"

namespace kindred {
namespace {

using Held = std::map<std::string, uint64_t>;

// At most `page_max` keys of a replica in [from, until), and where the next page begins.
std::pair<KeyHashes, std::string> PageOf(const Held& held, const std::string& from,
                                         const std::string& until, size_t page_max) {
  KeyHashes page;
  for (auto it = held.lower_bound(from); it != held.end() && it->first < until; ++it) {
    if (page.size() == page_max) return {page, it->first};
    page.push_back({it->first, it->second});
  }
  return {page, ""};
}

// All keys between "" and "z" that differ, as the other has them; and the bytes that it took.
Held Compared(const Held& ours, const Held& theirs, size_t our_page, size_t their_page,
              size_t* bytes = nullptr) {
  Held differing;
  std::string sent;
  for (std::string from; from != "z";) {
    const auto [mine, mine_next] = PageOf(ours, from, "z", our_page);
    const std::string until = mine_next.empty() ? "z" : EndOfPage(mine, mine_next);
    const RangeAsk ask{7, CutIntoRanges(from, mine), until};
    const auto [other, other_next] = PageOf(theirs, from, ask.until, their_page);
    const RangeTell tell = TellRanges(ask, other, other_next);
    for (const auto& [key, hash] : DifferencesOf(ask, mine, tell)) differing[key] = hash;
    from = tell.next.empty() ? ask.until : tell.next;
    EncodeMessage(ask, &sent);
    EncodeMessage(tell, &sent);
  }
  if (bytes != nullptr) *bytes = sent.size();
  return differing;
}

// As replicas do: of the key and its record. Ranges are told apart by the sum of these.
uint64_t HashOf(const std::string& key, uint64_t record) { return Hash64(key, record); }

Held DrawHeld(const Held& base) {
  Held held = base;
  for (int n = *rc::gen::inRange(0, 40); n > 0; --n) {
    const std::string key = "k" + std::to_string(*rc::gen::inRange(0, 600));
    held.erase(key);
    if (*rc::gen::arbitrary<bool>()) held[key] = HashOf(key, *rc::gen::inRange(1, 1000));
  }
  return held;
}

RC_GTEST_PROP(KeyRanges, ExactlyTheKeysThatDifferAreFound, ()) {
  Held base;
  for (int n = *rc::gen::inRange(0, 600); n > 0; --n) {
    const std::string key = "k" + std::to_string(n);
    base[key] = HashOf(key, 0);
  }
  const Held ours = DrawHeld(base), theirs = DrawHeld(base);
  Held wanted;
  for (const auto& [key, hash] : ours) {
    const auto it = theirs.find(key);
    const uint64_t other = it == theirs.end() ? 0 : it->second;
    if (other != hash) wanted[key] = other;
  }
  for (const auto& [key, hash] : theirs) {
    if (!ours.contains(key)) wanted[key] = hash;
  }
  const auto any_page = rc::gen::inRange<size_t>(1, 700);
  RC_ASSERT(Compared(ours, theirs, *any_page, *any_page) == wanted);
}

TEST(KeyRanges, AMillionKeysOfOneSlotThatDifferInTenTakeLessThan200KB) {
  Held ours;
  for (uint64_t i = 0; i < 1'000'000; ++i) {
    const uint32_t place = static_cast<uint32_t>(i * 2654435761u);
    std::string key = {0, 5};
    for (int shift = 24; shift >= 0; shift -= 8) key += static_cast<char>(place >> shift);
    ours[key + std::string(1, 0) + "{user}:" + std::to_string(i)] = i * 0x9e3779b97f4a7c15u + 1;
  }
  Held theirs = ours;
  auto it = theirs.begin();
  for (int i = 0; i < 10; ++i) {
    std::advance(it, 90'000);
    ++it->second;
  }
  size_t bytes = 0;
  EXPECT_EQ(Compared(ours, theirs, 1000, 1500, &bytes).size(), 10u);
  EXPECT_LT(bytes, 200'000u);
}

}  // namespace
}  // namespace kindred
