#include "cache/key_counts.h"

#include <cstddef>
#include <memory>

namespace kindred {

void KeyCounts::Apply(const CountChange& change) {
  Counts::Number before;
  before.AddSlot(by_slot_.Of(change.slot, change.db));
  by_slot_.Apply(change);
  Counts::Number after;
  after.AddSlot(by_slot_.Of(change.slot, change.db));
  const Counts::Number added = after - before;

  if (change.db >= by_db_.size()) by_db_.resize(change.db + size_t{1});
  by_db_[change.db].AddTotal(added);
  const auto first = static_cast<uint16_t>(change.slot - change.slot % kRunSlots);
  const auto run = by_run_.try_emplace({first, change.db}).first;
  run->second.AddTotal(added);
  if (run->second == Counts::Number()) by_run_.erase(run);

  if ((before.keys == 0) == (after.keys == 0)) return;
  ++occupancy_changes_;
  std::unique_ptr<SlotSet>& occupied = occupied_.at(change.db);
  if (occupied == nullptr) occupied = std::make_unique<SlotSet>();
  occupied->set(change.slot, after.keys != 0);
}

void KeyCounts::AddOccupied(uint8_t db, SlotSet* slots) const {
  if (const std::unique_ptr<SlotSet>& occupied = occupied_.at(db)) *slots |= *occupied;
}

}  // namespace kindred
