// The id of a stream's entry, and how ids and numbers are written in the keys of a stream's trees.
// The order of the bytes is the order of the numbers, and no number is the beginning of another.
//
//   number := length:u8 length*octet       big-endian, length 0 to 8, no leading zero octet
//   id     := ms:number sequence:number
//
// Plain values and pure functions, any thread.
#ifndef KINDRED_STREAMS_STREAM_ID_H_
#define KINDRED_STREAMS_STREAM_ID_H_

#include <compare>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"

namespace kindred {

struct StreamId {
  uint64_t ms = 0;
  uint64_t sequence = 0;

  // "5-3", or "5", which gets `missing_sequence`. Nothing: it is malformed.
  static std::optional<StreamId> Parse(std::string_view text, uint64_t missing_sequence = 0);
  std::string ToString() const;

  static StreamId Decode(ByteReader& in);
  void Encode(ByteWriter& out) const;

  // Nothing behind the greatest id, and before 0-0.
  std::optional<StreamId> Next() const;
  std::optional<StreamId> Previous() const;

  friend auto operator<=>(const StreamId&, const StreamId&) = default;
};

inline constexpr StreamId kStreamIdMax = {UINT64_MAX, UINT64_MAX};

// Both ends belong to it. It is empty if `first` is the greater one.
struct StreamIdRange {
  StreamId first = {};
  StreamId last = kStreamIdMax;

  static StreamIdRange After(StreamId id);
};

// The numbers, one behind the other.
std::string OrderedKey(std::initializer_list<uint64_t> numbers);
// The id at the end of a key that has `skipped` numbers before it. Fails the command as damaged if
// the key is anything else.
StreamId IdOfKey(std::string_view key, int skipped = 0);

}  // namespace kindred

#endif  // KINDRED_STREAMS_STREAM_ID_H_
