#include "request/database_holds.h"

#include <algorithm>
#include <utility>

namespace kindred {

void DatabaseHolds::Set(uint64_t name, Hold hold) {
  std::lock_guard lock(mutex_);
  holds_[name] = std::move(hold);
  UpdateLocked();
}

// The clock runs on during a hold. A later reading could be above an earlier flush's watermark.
void DatabaseHolds::NoteClock(uint16_t dbs, uint64_t clock) {
  std::lock_guard lock(mutex_);
  for (uint8_t db = 0; db < kDatabases; ++db) {
    if ((BitOfDb(db) & dbs & dbs_ & ~clocked_dbs_) == 0) continue;
    latest_.at(db) = std::max(latest_.at(db), clock);
    clocked_dbs_ |= BitOfDb(db);
  }
}

void DatabaseHolds::End(uint64_t name) {
  std::lock_guard lock(mutex_);
  holds_.erase(name);
  UpdateLocked();
}

void DatabaseHolds::UpdateLocked() {
  uint16_t dbs = 0;
  for (const auto& [name, hold] : holds_) dbs |= hold.dbs;
  dbs_ = dbs;
  clocked_dbs_ &= dbs;
}

bool DatabaseHolds::Admit(Peer from, uint8_t db, uint64_t time) {
  if ((dbs() & BitOfDb(db)) == 0) return true;
  std::lock_guard lock(mutex_);
  for (const auto& [name, hold] : holds_) {
    if ((hold.dbs & BitOfDb(db)) != 0 && std::ranges::count(hold.absent, from) > 0) return false;
  }
  latest_.at(db) = std::max(latest_.at(db), time);
  return true;
}

std::optional<uint64_t> DatabaseHolds::LatestOf(uint8_t db) const {
  std::lock_guard lock(mutex_);
  return (clocked_dbs_ & BitOfDb(db)) != 0 ? std::optional(latest_.at(db)) : std::nullopt;
}

void DatabaseHolds::BeginDrain(uint64_t until_ms) {
  std::lock_guard lock(mutex_);
  drained_loops_.clear();
  drains_until_ms_ = until_ms;
}

void DatabaseHolds::NoteDrained(uint32_t loop) {
  std::lock_guard lock(mutex_);
  drained_loops_.insert(loop);
}

size_t DatabaseHolds::drained_loops() const {
  std::lock_guard lock(mutex_);
  return drained_loops_.size();
}

void DatabaseHolds::Lapse(uint64_t now_ms) {
  if (dbs() == 0 && !drains()) return;
  std::lock_guard lock(mutex_);
  if (drains_until_ms_ <= now_ms) EndDrain();
  std::erase_if(holds_, [now_ms](const auto& each) { return each.second.until_ms <= now_ms; });
  UpdateLocked();
}

}  // namespace kindred
