// The history of one disk, as far as it takes to tell whether the disk has gone back in time. Its
// *position* rises with what is synced. Each start of the node continues it on a new *timeline*, so
// two copies of a disk differ even if they reach the same position. PostgreSQL does the same.
//
//   stored := 1:u8 position:varint count:varint (id:u64 begin:varint)*
//
// A plain value.
#ifndef KINDRED_TIMELINES_TIMELINES_H_
#define KINDRED_TIMELINES_TIMELINES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "message/disaster_messages.h"

namespace kindred {

struct Timelines {
  // Older ones are forgotten, and marks from before them are believed.
  static constexpr size_t kKeptMax = 64;

  std::vector<Timeline> list = {};  // the oldest first
  uint64_t position = 0;

  // One position further, on this timeline. A start that never advances leaves no trace.
  void Advance(uint64_t timeline);
  // Whether this history has passed through the mark.
  bool Contains(const TimelineMark& mark) const;

  std::string Encode() const;
  static bool Decode(std::string_view bytes, Timelines* timelines);
  bool operator==(const Timelines&) const = default;
};

}  // namespace kindred

#endif  // KINDRED_TIMELINES_TIMELINES_H_
