// A stripe's numbers of live keys by slot (store/counts.h), and summaries of them. With these a
// scan passes over empty slots, and a count adds up runs of slots.
//
// Part of a stripe; guarded by its lock.
#ifndef KINDRED_CACHE_KEY_COUNTS_H_
#define KINDRED_CACHE_KEY_COUNTS_H_

#include <array>
#include <bitset>
#include <cstdint>
#include <memory>
#include <span>

#include "absl/container/inlined_vector.h"
#include "store/counts.h"
#include "topology/slot.h"
#include "value/value.h"

namespace kindred {

using SlotSet = std::bitset<kSlots>;

class KeyCounts {
 public:
  static constexpr uint16_t kRunSlots = 16;  // most often a vnode

  // REQUIRES: its database is one of clients
  void Apply(const CountChange& change);

  const Counts& by_slot() const { return by_slot_; }
  // Totals, by the first slot of their run and their database.
  const Counts::Numbers& by_run() const { return by_run_; }
  // Totals of all slots, up to the last database that has had keys.
  std::span<const Counts::Number> by_db() const { return by_db_; }
  // Adds the slots in which the database has live keys.
  void AddOccupied(uint8_t db, SlotSet* slots) const;
  // How often a slot has got the first key of a database, or lost the last.
  uint64_t occupancy_changes() const { return occupancy_changes_; }

 private:
  uint64_t occupancy_changes_ = 0;
  absl::InlinedVector<Counts::Number, 1> by_db_;
  Counts by_slot_;
  Counts::Numbers by_run_;                                     // only those that are not zero
  std::array<std::unique_ptr<SlotSet>, kDatabases> occupied_;  // null: none
};

}  // namespace kindred

#endif  // KINDRED_CACHE_KEY_COUNTS_H_
