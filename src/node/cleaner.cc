#include "node/cleaner.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "node/node.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint64_t kCleanerRestMs = 200;  // then no loop goes by an older view any more
constexpr uint64_t kCleanerAgainMs = 50;  // before what was left is looked at again
constexpr uint32_t kCleanerPageEntries = 1000;
constexpr size_t kCleanerEntriesPerMs = 50;  // a part of the loop's time

}  // namespace

// Where nothing is given up nothing has to be looked at.
void Cleaner::OnEpoch(const Turn& turn) {
  const ClusterView& view = *turn.view;
  const bool was_clean = epoch_ != 0 && shared_.clean_epoch() == epoch_;
  const std::vector<bool> held = std::exchange(holds_, {});
  bool gives_up = held.size() != view.topology().vnode_count();
  for (uint32_t vnode = 0; vnode < view.topology().vnode_count(); ++vnode) {
    holds_.push_back(view.ReplicasOf(vnode).Has(kSelf));
    gives_up = gives_up || (held[vnode] && !holds_[vnode]);
  }
  Begin(epoch_ == 0 ? 0 : turn.now_ms + kCleanerRestMs);
  epoch_ = view.epoch();
  if (was_clean && !gives_up) shared_.set_clean_epoch(epoch_);
}

void Cleaner::Begin(uint64_t at_ms) {
  next_ms_ = at_ms;
  vnode_ = 0;
  from_.clear();
  leaves_some_ = false;
}

void Cleaner::OnTick(const Turn& turn) {
  const ClusterView& view = *turn.view;
  if (view.epoch() != epoch_) OnEpoch(turn);
  if (is_reading_ || turn.now_ms < next_ms_ || shared_.disk_failed()) return;
  if (shared_.clean_epoch() == epoch_) return;
  const uint32_t vnodes = view.topology().vnode_count();
  while (vnode_ < vnodes && holds_[vnode_]) ++vnode_;
  if (vnode_ == vnodes) {
    if (leaves_some_) return Begin(turn.now_ms + kCleanerAgainMs);
    DropGroups();
    return shared_.set_clean_epoch(epoch_);
  }
  uint32_t end = vnode_ + 1;
  while (end < vnodes && !holds_[end]) ++end;
  if (from_.empty()) from_ = SlotStart(view.topology().SlotsOf(vnode_).first);
  is_reading_ = true;
  as_of_ = shared_.last_sequence();
  turn.out->scans.push_back({kTicket, as_of_, false, from_,
                             SlotStart(view.topology().SlotsOf(end - 1).second + 1u),
                             kCleanerPageEntries});
}

void Cleaner::OnScanned(const Page& page, const Turn& turn) {
  is_reading_ = false;
  if (turn.view->epoch() != epoch_) return;
  Free(page);
  next_ms_ = turn.now_ms + page.size() / kCleanerEntriesPerMs;
  from_ = page.next;
  // The range has come to its end.
  while (from_.empty() && vnode_ < holds_.size() && !holds_[vnode_]) ++vnode_;
  OnTick(turn);
}

// What becomes of them those decide who hold the keys now.
void Cleaner::DropGroups() {
  for (uint32_t index = 0; index < shared_.stripes(); ++index) {
    Stripe& stripe = shared_.stripe(index).stripe;
    std::lock_guard lock(stripe.mutex());
    for (const UndecidedGroup& group : stripe.undecided().All()) {
      if (!holds_[node_.VnodeOfRecordKey(group->items.front().key)]) stripe.DropGroup(*group);
    }
  }
}

// As if nothing had ever been there: nobody has to hear of it.
void Cleaner::Free(const Page& page) {
  for (const Entry& each : page) {
    const uint32_t vnode = node_.VnodeOfRecordKey(each.key);
    if (holds_[vnode]) continue;
    Stripe& stripe = shared_.stripe(shared_.StripeOf(vnode)).stripe;
    std::lock_guard lock(stripe.mutex());
    CachedRecord* entry = stripe.FindAsOf(as_of_, each.key, each.value);
    const bool is_free = entry != nullptr && entry->pins == 0;
    leaves_some_ = leaves_some_ || !is_free;
    if (is_free && !entry->record.empty()) stripe.Write(*entry, Record());
  }
}

}  // namespace kindred
