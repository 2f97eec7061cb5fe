// How many live keys there are, by slot and database, and when those that expire do so on average.
// The store keeps this beside the records: each batch brings its changes, which are logged with it
// in one small entry and folded into a snapshot now and then, so that after any crash the numbers
// fit the records without counting again.
#ifndef KINDRED_STORE_COUNTS_H_
#define KINDRED_STORE_COUNTS_H_

#include <bitset>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/numeric/int128.h"
#include "base/prefetch.h"

namespace kindred {

struct CountChange {
  uint16_t slot = 0;
  uint8_t db = 0;
  int32_t keys = 0;              // difference in live keys
  int32_t with_expiry = 0;       // difference in live keys that expire
  bool reset = false;            // sets all numbers to zero first (a flush)
  absl::int128 expires_sum = 0;  // difference in the sum of the times at which they do
  int32_t untimed = 0;           // how much of `with_expiry` is not in that sum
};

class Counts {
 public:
  struct Number {
    int64_t keys = 0;
    int64_t with_expiry = 0;
    // What older versions have counted lacks the times. As long as there is such a key in a slot
    // its sum is worth nothing; then the slot has to be counted again.
    int64_t untimed = 0;
    absl::int128 expires_sum = 0;  // ms since 1970

    bool operator==(const Number&) const = default;
    Number operator-(const Number& other) const;
    // Adds a slot's number to a total, whose sum is that of all but the untimed keys.
    void AddSlot(const Number& slot);
    void AddTotal(const Number& total);
    // When the timed keys expire on average; 0: there are none.
    uint64_t MeanExpiryMs() const;
  };
  using Numbers = absl::flat_hash_map<std::pair<uint16_t, uint8_t>, Number>;

  void Apply(const CountChange& change);
  // A hint that Apply follows.
  void Fetch(uint16_t slot, uint8_t db) const { PrefetchKey(numbers_, std::pair(slot, db)); }
  Number Of(uint16_t slot, uint8_t db) const;
  // False: all its numbers are zero. Quicker than to look at each.
  bool MayHave(uint16_t slot) const { return touched_[slot % touched_.size()]; }
  const Numbers& all() const { return numbers_; }
  // Of all slots and databases. A negative number counts as zero.
  uint64_t total_keys() const { return total_keys_; }
  uint64_t total_with_expiry() const { return total_with_expiry_; }

  std::string Encode() const;
  static bool Decode(std::string_view bytes, Counts* counts);

 private:
  void UpdateTotals(const Number& before, const Number& after);

  std::bitset<16384> touched_;  // slots
  Numbers numbers_;             // only those that are not zero
  uint64_t total_keys_ = 0;
  uint64_t total_with_expiry_ = 0;
};

// What makes `number` of nothing.
CountChange CountChangeOf(uint16_t slot, uint8_t db, const Counts::Number& number);

std::string EncodeCountChanges(const std::vector<CountChange>& changes);
bool DecodeCountChanges(std::string_view bytes, std::vector<CountChange>* changes);

}  // namespace kindred

#endif  // KINDRED_STORE_COUNTS_H_
