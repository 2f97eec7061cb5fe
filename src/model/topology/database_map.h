// Maps the database numbers that clients *name* to the *stored* numbers in record keys, counts and
// flushes. It is the identity until SWAPDB exchanges two entries, which touches no key. A plain
// value.
#ifndef KINDRED_TOPOLOGY_DATABASE_MAP_H_
#define KINDRED_TOPOLOGY_DATABASE_MAP_H_

#include <algorithm>
#include <array>
#include <cstdint>

#include "base/bytes.h"

namespace kindred {

class DatabaseMap {
 public:
  static constexpr uint8_t kSize = 16;  // numbers beyond are no client's, and stand for themselves

  uint8_t Stored(uint8_t named) const { return named < kSize ? stored_[named] : named; }
  uint8_t Named(uint8_t stored) const {
    if (stored >= kSize) return stored;
    return static_cast<uint8_t>(std::ranges::find(stored_, stored) - stored_.begin());
  }
  void Swap(uint8_t one, uint8_t other) { std::swap(stored_.at(one), stored_.at(other)); }

  bool operator==(const DatabaseMap&) const = default;

  //   databases := 16*u8         the stored number of each name; none twice
  void Encode(ByteWriter& out) const {
    for (uint8_t stored : stored_) out.U8(stored);
  }
  static bool Decode(ByteReader& in, DatabaseMap* out) {
    for (uint8_t& stored : out->stored_) stored = in.U8();
    return in.ok() && std::ranges::is_permutation(out->stored_, DatabaseMap().stored_);
  }

 private:
  std::array<uint8_t, kSize> stored_ = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15};
};

}  // namespace kindred

#endif  // KINDRED_TOPOLOGY_DATABASE_MAP_H_
