#ifndef KINDRED_STATS_HOT_TABLE_H_
#define KINDRED_STATS_HOT_TABLE_H_

// The keys that are used most, out of any number, in a bounded space. This is Space-Saving
// (Metwally, Agrawal and El Abbadi, "Efficient Computation of Frequent and Top-k Elements in Data
// Streams", 2005): a key that has no place takes that of the one with the smallest count, and the
// count with it, as it may have been used so often before. What a key has inherited is not told of
// it. So
//
//   - a key with more than 1/kKeysMax of all uses always has a place, and
//   - what is told of a key is no more than its uses, and less by that fraction at most.
//
// All counts fade alike, which changes nothing about that (Cormode, Korn and Tirthapura,
// "Exponentially Decayed Aggregates on Data Streams", 2008): after a minute 1/400 is left.
//
// One owner.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"

namespace kindred {

struct HotKey {
  std::string key;    // "its first bytes... (N more bytes)" if it is long
  uint64_t hash = 0;  // of all of it, and its database
  uint8_t db = 0;
  uint16_t slot = 0;
  double per_s = 0;  // so often it was used, over the last seconds
  double writes_per_s = 0;
};

class HotTable {
 public:
  static constexpr size_t kKeysMax = 256;
  static constexpr size_t kKeyBytesMax = 128;
  static constexpr double kFadeSeconds = 10;  // in this time counts fall to 1/e

  struct Use {
    std::string_view key;
    uint8_t db = 0;
    uint16_t slot = 0;
    bool writes = false;
    double times = 1;
  };
  // `now_ms` never goes back.
  void Add(const Use& use, uint64_t now_ms);

  // In no order.
  std::vector<HotKey> Keys(uint64_t now_ms);

 private:
  struct Place {
    HotKey key;  // without its rates
    double inherited = 0;
    double writes = 0;
  };
  void Fade(uint64_t now_ms);
  size_t MakePlace(const Use& use, uint64_t hash);

  std::vector<Place> places_;
  std::vector<double> counts_;  // Of each place; apart, as the least is looked for often.
  absl::flat_hash_map<uint64_t, size_t> by_hash_;  // The places.
  uint64_t faded_ms_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_STATS_HOT_TABLE_H_
