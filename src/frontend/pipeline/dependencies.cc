#include "pipeline/dependencies.h"

#include <algorithm>

namespace kindred {

Dependencies::Dependencies(const Rules& rules) : rules_(&rules) {}

void Dependencies::Front::Merge(const Front& other) {
  if (other.round > round) {
    *this = other;
  } else if (other.round == round && other.slot != slot) {
    slot = Footprint::kNoSlot;
  }
}

int Dependencies::Front::RoundBehind(uint16_t next_slot) const {
  const bool joins = slot != Footprint::kNoSlot && slot == next_slot;
  return std::min(joins ? round : round + 1, kLater);
}

int Dependencies::RoundOf(const Footprint& command, uint16_t slot) const {
  if (command.follows_messages && has_message_) return kLater;
  if (command.publishes && has_waiting_message_) return kLater;
  Front before = barrier_;
  if (command.is_ordered && !Sabotaged(rules_->pipeline_barriers)) before.Merge(all_);
  if (command.publishes || command.searches) before.Merge(writes_);
  if (command.writes || (command.searches && search_count_ >= kSearchesMax))
    before.Merge(searches_);
  if (command.hands_over && !Sabotaged(rules_->hand_over_last)) {
    before.Merge(plain_writes_);
    before.Merge(script_writes_);
  }
  if (command.is_confined && command.writes) before.Merge(plain_writes_);
  for (const Footprint::Key& key : command.keys) {
    const auto found = slots_.find(key.slot);
    if (found != slots_.end() && !Sabotaged(rules_->slots_in_order))
      before.Merge(found->second.front);
  }
  return before.RoundBehind(slot);
}

void Dependencies::Add(const Footprint& command, int round) {
  const Front own{round, command.OnlySlot()};
  AddKeys(command, own);
  if (command.is_ordered && !Sabotaged(rules_->pipeline_barriers)) barrier_.Merge(own);
  if (command.is_ordered || !command.publishes) all_.Merge(own);
  if (command.searches) {
    searches_.Merge(own);
    ++search_count_;
  }
  if (command.writes) writes_.Merge(own);
  if (command.writes && !command.hands_over)
    (command.is_confined ? script_writes_ : plain_writes_).Merge(own);
  has_message_ = has_message_ || command.publishes;
  has_waiting_message_ = has_waiting_message_ || (command.publishes && round == kLater);
}

// Messages that have been sent stay in order on their way.
void Dependencies::AddStarted(const Footprint& command) {
  const bool had_waiting_message = has_waiting_message_;
  Add(command, kLater);
  has_waiting_message_ = had_waiting_message;
}

void Dependencies::AddKeys(const Footprint& command, const Front& own) {
  const auto bit_of = [](const Footprint::Key& key) { return uint64_t{1} << (key.hash % 64); };
  for (const Footprint::Key& key : command.keys) {
    Slot& slot = slots_[key.slot];
    if (((key.is_written ? slot.read_keys : slot.written_keys) & bit_of(key)) != 0)
      barrier_.Merge(slot.front);
    (key.is_written ? slot.written_keys : slot.read_keys) |= bit_of(key);
    slot.front.Merge(own);
  }
}

void Dependencies::Clear() {
  slots_.erase(slots_.begin(), slots_.end());  // unlike clear() it keeps the memory
  all_ = barrier_ = writes_ = plain_writes_ = script_writes_ = searches_ = {};
  search_count_ = 0;
  has_message_ = has_waiting_message_ = false;
}

}  // namespace kindred
