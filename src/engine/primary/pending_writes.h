// The guarded writes that a primary has on their way, in slots that are used again. A frame names
// the slot of each of its writes, so an ack finds them without a search.
//
// Part of a Primary, under its lock.
#ifndef KINDRED_PRIMARY_PENDING_WRITES_H_
#define KINDRED_PRIMARY_PENDING_WRITES_H_

#include <deque>
#include <optional>
#include <vector>

#include "base/check.h"
#include "base/prefetch.h"
#include "primary/guarded_write.h"
#include "request/operation.h"

namespace kindred {

struct PrimaryWork;

struct PendingWrite : GuardedWrite {
  using GuardedWrite::GuardedWrite;

  uint32_t slot = 0;
  uint64_t doubt_ms = 0;        // when a prepared share stops waiting for its verdict, and asks
  PrimaryWork* work = nullptr;  // null: one command or share, which has the next two
  uint64_t sent_us = 0;         // by Turn::steady_us; 0: its replication has been timed
  PendingReply command;
};

class PendingWrites {
 public:
  // It stays where it is until it is removed.
  PendingWrite& Add(const GuardedWrite::Deps& deps, uint32_t vnode, CachedRecords entries) {
    if (free_.empty()) {
      free_.push_back(slots());
      slots_.emplace_back();
      tags_.push_back(0);
    }
    PendingWrite& write = slots_[free_.back()].emplace(deps, vnode, std::move(entries));
    write.slot = free_.back();
    free_.pop_back();
    return write;
  }
  void Remove(PendingWrite& write) {
    SLOW_CHECK(At(write.slot) == &write);
    write.Detach();
    tags_[write.slot] = 0;
    slots_[free_.emplace_back(write.slot)].reset();
    if (empty() && slots() > kIdleSlotsMax) *this = PendingWrites();
  }

  // Asks for the memory of the next slots that Add takes.
  void FetchFree() const {
    for (size_t i = free_.size() - std::min<size_t>(free_.size(), 2); i < free_.size(); ++i)
      Prefetch(&slots_[free_[i]], sizeof(PendingWrite));
  }

  // Null: the slot is free.
  PendingWrite* At(uint32_t slot) {
    return slot < slots() && slots_[slot].has_value() ? &*slots_[slot] : nullptr;
  }
  // `visit` may add and remove writes.
  void ForEach(const auto& visit) {
    for (uint32_t slot = 0; slot < slots(); ++slot) {
      if (PendingWrite* write = At(slot)) visit(*write);
    }
  }
  // Likewise for those with a tag, without touching the memory of the others.
  void Tag(const PendingWrite& write, uint64_t tag) { tags_[write.slot] = tag; }
  void ForTagged(uint64_t tag, const auto& visit) {
    for (uint32_t slot = 0; slot < tags_.size(); ++slot) {
      if (tags_[slot] == tag && slots_[slot].has_value()) visit(*slots_[slot]);
    }
  }

  bool empty() const { return free_.size() == slots_.size(); }

 private:
  static constexpr uint32_t kIdleSlotsMax = 64;

  uint32_t slots() const { return static_cast<uint32_t>(slots_.size()); }

  std::deque<std::optional<PendingWrite>> slots_;
  std::vector<uint64_t> tags_;  // by slot
  std::vector<uint32_t> free_;
};

}  // namespace kindred

#endif  // KINDRED_PRIMARY_PENDING_WRITES_H_
