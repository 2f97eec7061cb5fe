#include "tree/dictionary.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/hash.h"

namespace kindred {
namespace {

constexpr size_t kHashBytes = 6;
constexpr unsigned kDroppedBits = 64 - 8 * kHashBytes;

// A cursor is the first 28 bits of a hash, followed by a constant tag of 18 bits. That keeps it
// below 10^14, which Lua and cjson still print exactly.
//
// A scan begins anew at a number without the tag, so it may repeat names, but skips none.
constexpr unsigned kBitsBehindPrefix = 20;
constexpr unsigned kCursorTagBits = 18;
constexpr uint64_t kCursorTag = 0x2b5a7;

bool IsTaggedCursor(uint64_t cursor) {
  return cursor % (uint64_t{1} << kCursorTagBits) == kCursorTag &&
         cursor >> (8 * kHashBytes - kBitsBehindPrefix + kCursorTagBits) == 0;
}

std::string KeyOfHash(uint64_t hash) {
  std::string key;
  ByteWriter(&key).U64(hash << kDroppedBits);
  key.resize(kHashBytes);
  return key;
}

uint64_t HashOfKey(std::string_view key) {
  uint64_t hash = 0;
  for (char byte : key) hash = hash << 8 | static_cast<uint8_t>(byte);
  return hash;
}

std::string_view EncodeItem(const Dictionary::Item& item, std::string* bytes) {
  bytes->clear();
  ByteWriter out(bytes);
  out.Bytes(item.name);
  out.Raw(item.value);
  return *bytes;
}

Dictionary::Item ItemOf(const Tree::Entry& entry) {
  ByteReader in(entry.value);
  const std::string_view name = in.Bytes();
  if (!in.ok()) FailAsDamaged();
  return {name, in.Raw(in.remaining())};
}

}  // namespace

uint64_t Dictionary::OrderOf(std::string_view name) { return Hash64(name) >> kDroppedBits; }

Dictionary::Place Dictionary::Find(std::string_view name) {
  const std::string key = KeyOfHash(OrderOf(name));
  uint64_t rank = tree_.LowerBound(key);
  for (; const std::optional<Tree::Entry> entry = tree_.AtIfKey(rank, key); ++rank) {
    if (const Item item = ItemOf(*entry); item.name == name) return {rank, item.value};
  }
  return {rank, std::nullopt};
}

Dictionary::Item Dictionary::At(uint64_t rank) { return ItemOf(tree_.At(rank)); }

void Dictionary::ForRanks(uint64_t from, uint64_t to, absl::FunctionRef<void(const Item&)> visit) {
  tree_.Scan(from, to, Tree::Order::kAscending,
             [&](const Tree::Entry& entry) { visit(ItemOf(entry)); });
}

// Names with the same prefix of the hash are told in one call, since no cursor lies between them.
uint64_t Dictionary::Scan(uint64_t cursor, uint64_t count,
                          absl::FunctionRef<void(const Item&)> visit) {
  if (cursor >> (64 - kDroppedBits) != 0) return 0;
  const uint64_t hash = IsTaggedCursor(cursor) ? cursor >> kCursorTagBits << kBitsBehindPrefix : 0;
  const uint64_t from = tree_.LowerBound(KeyOfHash(hash));
  if (from == tree_.size()) return 0;
  const uint64_t last = from + std::clamp<uint64_t>(count, 1, tree_.size() - from) - 1;
  const uint64_t next_prefix = (HashOfKey(tree_.KeyAt(last)) >> kBitsBehindPrefix) + 1;
  const uint64_t next_hash = next_prefix << kBitsBehindPrefix;
  const uint64_t to = tree_.UpperBound(KeyOfHash(next_hash - 1));
  ForRanks(from, to, visit);
  if (to == tree_.size()) return 0;
  return next_prefix << kCursorTagBits | kCursorTag;
}

void Dictionary::Put(const Place& place, std::string_view name, std::string_view value) {
  const std::string_view item = EncodeItem({name, value}, &encoded_);
  if (place.value.has_value()) return tree_.Replace(place.rank, item);
  tree_.Insert(place.rank, KeyOfHash(OrderOf(name)), item);
}

void Dictionary::Append(const Item& item) {
  tree_.Append(KeyOfHash(OrderOf(item.name)), EncodeItem(item, &encoded_));
}

void Dictionary::Fill(std::span<const Item> items) {
  std::vector<std::pair<uint64_t, size_t>> order;
  order.reserve(items.size());
  for (const Item& item : items) order.emplace_back(OrderOf(item.name), order.size());
  std::ranges::sort(order);
  // In this order the items are scattered over memory.
  constexpr size_t kAhead = 8;
  const auto at = [&](size_t i) { return &items[order[std::min(i, order.size() - 1)].second]; };
  for (size_t i = 0; i < order.size(); ++i) {
    __builtin_prefetch(at(i + 2 * kAhead));
    __builtin_prefetch(at(i + kAhead)->name.data());
    __builtin_prefetch(at(i + kAhead)->value.data());
    tree_.Append(KeyOfHash(order[i].first), EncodeItem(*at(i), &encoded_));
  }
}

}  // namespace kindred
