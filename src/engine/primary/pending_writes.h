// A primary's guarded writes in flight, in reusable slots. A frame records the slot of each of its
// writes, so an ack finds them without a search.
//
// Part of a Primary, under its lock.
#ifndef KINDRED_PRIMARY_PENDING_WRITES_H_
#define KINDRED_PRIMARY_PENDING_WRITES_H_

#include <algorithm>
#include <deque>
#include <optional>
#include <vector>

#include "base/check.h"
#include "base/prefetch.h"
#include "proposer/guarded_write.h"
#include "request/operation.h"

namespace kindred {

struct OperationBatch;

struct PendingWrite : GuardedWrite {
  using GuardedWrite::GuardedWrite;

  uint32_t slot = 0;
  uint64_t doubt_ms = 0;            // when a prepared share stops waiting for its verdict, and asks
  OperationBatch* batch = nullptr;  // null: a write of the fast path, which uses the next two
  uint64_t sent_us = 0;             // by Turn::steady_us; 0: its replication has been timed
  PendingReply command;
};

class PendingWrites {
 public:
  // It stays where it is until it is removed.
  PendingWrite& Add(const GuardedWrite::Deps& deps, uint32_t vnode, CachedRecords entries) {
    if (free_.empty()) {
      free_.push_back(slots());
      slots_.emplace_back();
      labels_.emplace_back();
    }
    PendingWrite& write = slots_[free_.back()].emplace(deps, vnode, std::move(entries));
    write.slot = free_.back();
    free_.pop_back();
    labels_[write.slot].vnode = vnode;
    return write;
  }
  void Remove(PendingWrite& write) {
    SLOW_CHECK(At(write.slot) == &write);
    write.Detach();
    labels_[write.slot] = {};
    slots_[free_.emplace_back(write.slot)].reset();
    if (empty() && slots() > kIdleSlotsMax) *this = PendingWrites();
  }

  // Prefetches the slots that Add takes next.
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
  // Likewise for some, without touching the memory of the others.
  void Tag(const PendingWrite& write, uint64_t tag) { labels_[write.slot].tag = tag; }
  void ForTagged(uint64_t tag, const auto& visit) {
    ForLabelled([tag](const Label& label) { return label.tag == tag; }, visit);
  }
  void ForVnode(uint32_t vnode, const auto& visit) {
    ForLabelled([vnode](const Label& label) { return label.vnode == vnode; }, visit);
  }
  // ForDue visits it once, from the earliest time that was set.
  void SetDue(const PendingWrite& write, uint64_t at_ms) {
    labels_[write.slot].due_ms = std::min(labels_[write.slot].due_ms, at_ms);
    due_ms_ = std::min(due_ms_, at_ms);
  }
  void ForDue(uint64_t now_ms, const auto& visit) {
    if (now_ms < due_ms_) return;
    due_ms_ = UINT64_MAX;
    const auto take_due = [&](Label& label) {
      const bool is_due = label.due_ms <= now_ms;
      if (is_due) label.due_ms = UINT64_MAX;
      due_ms_ = std::min(due_ms_, label.due_ms);
      return is_due;
    };
    ForLabelled(take_due, visit);
  }

  bool empty() const { return free_.size() == slots_.size(); }

 private:
  static constexpr uint32_t kIdleSlotsMax = 64;

  struct Label {
    uint64_t tag = 0;
    uint64_t due_ms = UINT64_MAX;
    uint32_t vnode = UINT32_MAX;
  };

  void ForLabelled(const auto& matches, const auto& visit) {
    for (uint32_t slot = 0; slot < labels_.size(); ++slot) {
      if (matches(labels_[slot]) && slots_[slot].has_value()) visit(*slots_[slot]);
    }
  }
  uint32_t slots() const { return static_cast<uint32_t>(slots_.size()); }

  std::deque<std::optional<PendingWrite>> slots_;
  std::vector<Label> labels_;     // by slot
  uint64_t due_ms_ = UINT64_MAX;  // the earliest of them
  std::vector<uint32_t> free_;
};

}  // namespace kindred

#endif  // KINDRED_PRIMARY_PENDING_WRITES_H_
