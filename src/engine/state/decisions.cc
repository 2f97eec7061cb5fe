#include "state/decisions.h"

#include <algorithm>
#include <utility>

namespace kindred {

Decisions::Decisions(uint32_t loops) : own_parts_from_ms_(loops) {}

void Decisions::Learn(const std::string& decision, bool done) {
  std::lock_guard lock(mutex_);
  if (!known_.try_emplace(decision, done).second) return;
  order_.push_back(decision);
  if (order_.size() <= kKnownMax) return;
  known_.erase(order_.front());
  order_.pop_front();
}

std::optional<bool> Decisions::Find(const std::string& decision) const {
  std::lock_guard lock(mutex_);
  const auto found = known_.find(decision);
  if (found == known_.end()) return {};
  return found->second;
}

bool Decisions::KnowsAny() const {
  std::lock_guard lock(mutex_);
  return !known_.empty();
}

void Decisions::TellPartsFrom(uint32_t loop, uint64_t ms) {
  std::lock_guard lock(mutex_);
  own_parts_from_ms_[loop] = ms;
}

void Decisions::OnPartsFrom(Peer node, uint64_t ms) {
  std::lock_guard lock(mutex_);
  parts_from_ms_[node] = ms;
}

uint64_t Decisions::own_parts_from_ms() const {
  std::lock_guard lock(mutex_);
  return std::ranges::min(own_parts_from_ms_);
}

uint64_t Decisions::PartsFromMs(std::span<const Peer> members) const {
  uint64_t from_ms = own_parts_from_ms();
  std::lock_guard lock(mutex_);
  for (const Peer member : members) {
    if (member == kSelf) continue;
    const auto told = parts_from_ms_.find(member);
    from_ms = told == parts_from_ms_.end() ? 0 : std::min(from_ms, told->second);
  }
  return from_ms;
}

}  // namespace kindred
