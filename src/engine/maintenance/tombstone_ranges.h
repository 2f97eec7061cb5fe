// Tombstones of pages for whose keys the Settler has no room. A deleted collection leaves one for
// each page. They lie together at the end of their slot, so only their range is kept, and is read
// from the disk when there is room again.
//
// Owned by a Settler.
#ifndef KINDRED_MAINTENANCE_TOMBSTONE_RANGES_H_
#define KINDRED_MAINTENANCE_TOMBSTONE_RANGES_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "loop/paced_walk.h"
#include "store/store.h"

namespace kindred {

class TombstoneRanges {
 public:
  using OnKeys = std::function<void(std::vector<std::string> record_keys, const Turn& turn)>;

  // The first two outlive it.
  TombstoneRanges(Store& store, Waits& waits, OnKeys on_keys);

  // False: it is the first of its slot.
  bool Add(const std::string& record_key);
  // Reads up to so many records, unless it is reading already. Slots of other primaries are
  // dropped.
  void Read(uint32_t records_max, const Turn& turn);

 private:
  struct Range {
    std::string first, last;
  };

  void OnPage(Page&& page, const Turn& turn);

  Store& store_;
  const OnKeys on_keys_;
  PacedWalk walk_;
  std::map<uint16_t, Range> by_slot_;
  std::optional<Range> reading_;  // what is left of the range
  uint16_t slot_ = 0;             // of that
};

}  // namespace kindred

#endif  // KINDRED_MAINTENANCE_TOMBSTONE_RANGES_H_
