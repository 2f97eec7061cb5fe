#include "merkle/slot_digests.h"

#include <algorithm>

namespace kindred {

SlotDigests::Run& SlotDigests::RunOf(uint16_t slot) {
  std::unique_ptr<Run>& run = runs_[slot / kRunSlots];
  if (run == nullptr) run = std::make_unique<Run>();
  return *run;
}

SlotDigests::State SlotDigests::StateOf(uint16_t slot) const {
  const Run* run = runs_[slot / kRunSlots].get();
  return run == nullptr ? State::kUnknown : run->states[slot % kRunSlots];
}

void SlotDigests::OnChange(uint16_t slot, std::string_view key, const Item& before,
                           const Item& after) {
  if (counting_ != 0 && StateOf(slot) == State::kCounting) {
    items_[slot].insert_or_assign(std::string(key), after);
    return;
  }
  gathered_.push_back(
      {after.hash - before.hash,
       static_cast<uint32_t>(after.is_dead()) - static_cast<uint32_t>(before.is_dead()), slot});
  if (gathered_.size() == kGatheredMax) AddGathered();
}

// What is not known yet adds up to nothing that anybody looks at.
void SlotDigests::AddGathered() {
  if (gathered_.empty()) return;
  for (const Change& change : gathered_) {
    Run* run = runs_[change.slot / kRunSlots].get();
    if (run == nullptr) continue;
    run->sums[change.slot % kRunSlots] += change.hash;
    run->dead[change.slot % kRunSlots] += change.dead;
  }
  gathered_.clear();
}

std::optional<uint64_t> SlotDigests::Of(uint16_t slot) {
  AddGathered();
  if (StateOf(slot) != State::kCounted) return std::nullopt;
  return runs_[slot / kRunSlots]->sums[slot % kRunSlots];
}

std::optional<std::vector<uint64_t>> SlotDigests::Of(uint16_t first, uint16_t last) {
  AddGathered();
  std::vector<uint64_t> sums;
  sums.reserve(last + 1u - first);
  for (size_t slot = first; slot <= last; slot = first + sums.size()) {
    const Run* run = runs_[slot / kRunSlots].get();
    if (run == nullptr) return std::nullopt;
    const size_t at = slot % kRunSlots, count = std::min(kRunSlots - at, last + 1u - slot);
    const auto is_counted = [](State state) { return state == State::kCounted; };
    if (!std::all_of(&run->states[at], &run->states[at] + count, is_counted)) return std::nullopt;
    sums.insert(sums.end(), &run->sums[at], &run->sums[at] + count);
  }
  return sums;
}

bool SlotDigests::MayHaveDead(uint16_t slot) {
  return !Of(slot).has_value() || runs_[slot / kRunSlots]->dead[slot % kRunSlots] != 0;
}

void SlotDigests::Restore(uint16_t slot, uint64_t digest, uint32_t dead) {
  if (counting_ != 0) Forget(slot);
  follows_ = true;
  RunOf(slot).sums[slot % kRunSlots] = digest;
  RunOf(slot).dead[slot % kRunSlots] = dead;
  RunOf(slot).states[slot % kRunSlots] = State::kCounted;
}

uint64_t SlotDigests::BeginCount(uint16_t slot) {
  if (StateOf(slot) != State::kUnknown) return 0;
  follows_ = true;
  RunOf(slot).states[slot % kRunSlots] = State::kCounting;
  RunOf(slot).counts[slot % kRunSlots] = ++last_count_;
  ++counting_;
  return last_count_;
}

// False: that count is over, or much has changed since.
bool SlotDigests::IsCounting(uint64_t number, uint16_t slot) const {
  return StateOf(slot) == State::kCounting &&
         runs_[slot / kRunSlots]->counts[slot % kRunSlots] == number;
}

void SlotDigests::Count(uint64_t number, uint16_t slot, std::string_view key, const Item& item) {
  // Not yet in the sum, as the record may still change before the count ends.
  if (IsCounting(number, slot)) items_[slot].try_emplace(std::string(key), item);
}

std::optional<SlotDigests::Items> SlotDigests::EndCount(uint64_t number, uint16_t slot) {
  if (!IsCounting(number, slot)) return std::nullopt;
  AddGathered();  // from before the count
  Items items;
  if (const auto found = items_.extract(slot)) items = std::move(found.mapped());
  --counting_;
  Run& run = RunOf(slot);
  const size_t at = slot % kRunSlots;
  run.states[at] = State::kCounted;
  run.sums[at] = run.dead[at] = 0;
  for (const auto& [key, item] : items) {
    run.sums[at] += item.hash;
    run.dead[at] += static_cast<uint32_t>(item.is_dead());
  }
  return items;
}

void SlotDigests::Forget() {
  follows_ = false;
  gathered_.clear();
  runs_ = {};
  counting_ = 0;
  items_.clear();
}

void SlotDigests::Forget(uint16_t slot) {
  State& state = RunOf(slot).states[slot % kRunSlots];
  if (std::exchange(state, State::kUnknown) != State::kCounting) return;
  --counting_;
  items_.erase(slot);
}

void SlotDigests::ForgetDead() {
  AddGathered();
  for (const std::unique_ptr<Run>& run : runs_) {
    for (size_t at = 0; run != nullptr && at < kRunSlots; ++at) {
      const bool is_known = run->states[at] == State::kCounted && run->dead[at] != 0;
      if (is_known) run->states[at] = State::kUnknown;
    }
  }
}

}  // namespace kindred
