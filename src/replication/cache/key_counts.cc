#include "cache/key_counts.h"

#include <memory>

namespace kindred {

void KeyCounts::Apply(const CountChange& change) {
  Counts::Number before;
  before.AddSlot(by_slot_.Of(change.slot, change.db));
  by_slot_.Apply(change);
  const Counts::Number after = by_slot_.Of(change.slot, change.db);

  const auto first = static_cast<uint16_t>(change.slot - change.slot % kRunSlots);
  const auto run = by_run_.try_emplace({first, change.db}).first;
  run->second = run->second - before;
  run->second.AddSlot(after);
  if (run->second == Counts::Number()) by_run_.erase(run);

  std::unique_ptr<SlotSet>& occupied = occupied_.at(change.db);
  if (occupied == nullptr) occupied = std::make_unique<SlotSet>();
  occupied->set(change.slot, after.keys != 0);
}

void KeyCounts::AddOccupied(uint8_t db, SlotSet* slots) const {
  if (const std::unique_ptr<SlotSet>& occupied = occupied_.at(db)) *slots |= *occupied;
}

}  // namespace kindred
