// How many bytes of each segment were written, and how many of those are live. The store keeps it
// beside the records, and each commit brings its changes (disk/summary_log.h).
//
//   table   := varint(highest segment so far) changes
//   changes := ( what:u8 segment:varint bytes:varint )*
//
// A plain value.
#ifndef KINDRED_VLOG_SEGMENT_TABLE_H_
#define KINDRED_VLOG_SEGMENT_TABLE_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"

namespace kindred {

struct SegmentChange {
  enum class What : uint8_t {
    kUse = 0,  // it is written up to so many bytes, at least
    kLive = 1,
    kDead = 2,
    kRemove = 3,
  };

  What what = What::kUse;
  uint64_t segment = 0;
  uint64_t bytes = 0;
};

struct SegmentTable {
  struct Usage {
    uint64_t used = 0;
    uint64_t live = 0;
    uint64_t dead = 0;  // the rest of `used` is padding
  };

  void Apply(const SegmentChange& change);
  Usage Of(uint64_t segment) const;
  std::string Encode() const;
  static bool Decode(std::string_view bytes, SegmentTable* table);

  absl::btree_map<uint64_t, Usage> segments;
  uint64_t highest = 0;
};

std::string EncodeSegmentChanges(const std::vector<SegmentChange>& changes);
bool DecodeSegmentChanges(std::string_view bytes, std::vector<SegmentChange>* changes);

}  // namespace kindred

#endif  // KINDRED_VLOG_SEGMENT_TABLE_H_
