// Where the value log has a body, and what RocksDB stores about that.
//
//   records    [record key]                 -> header locator          (store/header.h)
//   value-log  "p"[segment u64][offset u32] -> ( index:varint patch:bytes )*
//   value-log  "s"[segment u64][offset u32] -> ( key:bytes stored_bytes:varint )*
//
//   locator := segment:varint offset:varint stored_bytes:varint value_bytes:varint
//              [ patches:varint segment:varint offset:varint ]
//
// "p" is the list of a body's patches. It is named after the place that the body had at its first
// patch. "s" is a *listing*: the bodies that one commit has appended from that offset on. So the
// reclaimer needs no dead bytes, and damage to them is harmless.
//
// Plain values and pure functions.
#ifndef KINDRED_VLOG_PLACE_H_
#define KINDRED_VLOG_PLACE_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "store/batch.h"

namespace kindred {

// The column `value-log`. It is the store's own: no batch of its users names it.
inline constexpr auto kLogColumn = static_cast<Column>(kColumns);

struct BodyPlace {
  auto operator<=>(const BodyPlace&) const = default;
  uint64_t end() const { return offset + bytes; }

  uint64_t segment = 0;  // from 1
  uint64_t offset = 0;
  uint64_t bytes = 0;
};

struct Locator {
  void AppendTo(std::string* header) const;
  std::string PatchesKey() const;

  BodyPlace place;
  uint64_t value_bytes = 0;  // before compression and patches
  uint64_t patches = 0;
  BodyPlace patched_at = {};
};

// Cuts the locator off a value of `records`. Nothing: it has none. One that does not decode names
// the segment 0, which is always missing.
std::optional<Locator> TakeLocator(std::string* stored);

struct ListedBody {
  std::string key;
  BodyPlace place;
};

std::string ListingKey(uint64_t segment, uint64_t offset = 0);
void AddToListing(std::string_view key, uint64_t stored_bytes, std::string* listing);
// Appends to `bodies`. False: it does not decode.
bool DecodeListing(std::string_view key, std::string_view listing, std::vector<ListedBody>* bodies);

}  // namespace kindred

#endif  // KINDRED_VLOG_PLACE_H_
