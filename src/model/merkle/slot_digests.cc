#include "merkle/slot_digests.h"

#include <algorithm>

namespace kindred {

void SlotDigests::Totals::Add(const Item& item, int sign) {
  sum += static_cast<uint64_t>(sign) * item.hash;  // modulo 2^64
  if (item.is_dead()) dead += static_cast<uint32_t>(sign);
  if (!item.is_live) return;
  Live& of_db = live[item.db];
  of_db.keys += sign;
  if (item.expires_ms != 0) of_db.with_expiry += sign;
  of_db.expires_sum += absl::int128(item.expires_ms) * sign;
}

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
  if (counting_ != 0 && HasCount(StateOf(slot))) {
    Counting& counting = countings_[slot];
    if (key >= counting.next) {
      counting.items.insert_or_assign(std::string(key), after);
    } else {
      counting.totals.Add(before, -1);
      counting.totals.Add(after, 1);
    }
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
    const size_t at = change.slot % kRunSlots;
    run->sums[at] += change.hash;
    if (change.dead == 0) continue;
    SetDead(*run, at, run->dead[at] + change.dead);
    without_dead_[change.slot] = IsKnown(run->states[at]) && run->dead[at] == 0;
  }
  gathered_.clear();
}

std::optional<uint64_t> SlotDigests::Of(uint16_t slot) {
  AddGathered();
  if (!IsKnown(StateOf(slot))) return std::nullopt;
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
    if (!std::all_of(&run->states[at], &run->states[at] + count, IsKnown)) return std::nullopt;
    sums.insert(sums.end(), &run->sums[at], &run->sums[at] + count);
  }
  return sums;
}

const std::bitset<SlotDigests::kSlots>& SlotDigests::WithoutDead() {
  AddGathered();
  return without_dead_;
}

uint64_t SlotDigests::CountDead() {
  AddGathered();
  return dead_;
}

void SlotDigests::SetDead(Run& run, size_t at, uint32_t dead) {
  const auto counted = [](uint32_t each) { return each <= INT32_MAX ? each : 0; };  // or below zero
  dead_ = dead_ - counted(run.dead[at]) + counted(dead);
  run.dead[at] = dead;
}

void SlotDigests::Restore(uint16_t slot, uint64_t digest, uint32_t dead) {
  if (counting_ != 0) Forget(slot);
  follows_ = true;
  RunOf(slot).sums[slot % kRunSlots] = digest;
  SetDead(RunOf(slot), slot % kRunSlots, dead);
  RunOf(slot).states[slot % kRunSlots] = State::kCounted;
  without_dead_[slot] = dead == 0;
}

uint64_t SlotDigests::BeginCount(uint16_t slot, bool verifies) {
  const State state = StateOf(slot);
  if (HasCount(state) || (IsKnown(state) && !verifies)) return 0;
  follows_ = true;
  RunOf(slot).states[slot % kRunSlots] = IsKnown(state) ? State::kVerifying : State::kCounting;
  RunOf(slot).counts[slot % kRunSlots] = ++last_count_;
  ++counting_;
  return last_count_;
}

// False: that count is over, or much has changed since.
bool SlotDigests::IsCounting(uint64_t number, uint16_t slot) const {
  return HasCount(StateOf(slot)) && runs_[slot / kRunSlots]->counts[slot % kRunSlots] == number;
}

void SlotDigests::Count(uint64_t number, uint16_t slot, std::string_view key, const Item& item) {
  // Not yet in the totals, as the record may have changed since it was read.
  if (IsCounting(number, slot)) countings_[slot].items.try_emplace(std::string(key), item);
}

std::vector<std::string> SlotDigests::CountedUpTo(uint64_t number, uint16_t slot,
                                                  const std::string& next) {
  if (!IsCounting(number, slot) || (next.empty() && !countings_.contains(slot))) return {};
  Counting& counting = countings_[slot];
  counting.next = next;
  std::vector<std::string> dead;
  for (const auto& [key, item] : std::exchange(counting.items, {})) {
    if (!next.empty() && key >= next) break;
    counting.totals.Add(item, 1);
    if (item.is_dead()) dead.push_back(key);
  }
  return dead;
}

std::optional<SlotDigests::Totals> SlotDigests::EndCount(uint64_t number, uint16_t slot) {
  if (!IsCounting(number, slot)) return std::nullopt;
  AddGathered();  // from before the count
  CountedUpTo(number, slot, {});
  Totals totals;
  if (const auto found = countings_.extract(slot)) totals = std::move(found.mapped().totals);
  --counting_;
  Run& run = RunOf(slot);
  const size_t at = slot % kRunSlots;
  totals.corrects = IsKnown(run.states[at]) && run.sums[at] != totals.sum;
  run.states[at] = State::kCounted;
  run.sums[at] = totals.sum;
  SetDead(run, at, totals.dead);
  without_dead_[slot] = totals.dead == 0;
  return totals;
}

void SlotDigests::Forget() {
  follows_ = false;
  gathered_.clear();
  runs_ = {};
  dead_ = 0;
  without_dead_.reset();
  counting_ = 0;
  countings_.clear();
}

void SlotDigests::Forget(uint16_t slot) {
  without_dead_[slot] = false;
  State& state = RunOf(slot).states[slot % kRunSlots];
  if (!HasCount(std::exchange(state, State::kUnknown))) return;
  --counting_;
  countings_.erase(slot);
}

void SlotDigests::ForgetDead() {
  AddGathered();
  for (size_t slot = 0; slot < kSlots; ++slot) {
    const Run* run = runs_[slot / kRunSlots].get();
    if (run != nullptr && IsKnown(run->states[slot % kRunSlots]) &&
        run->dead[slot % kRunSlots] != 0)
      Forget(static_cast<uint16_t>(slot));
  }
}

}  // namespace kindred
