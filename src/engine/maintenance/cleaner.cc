#include "maintenance/cleaner.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "primary/primaries.h"
#include "repair/anti_entropy.h"
#include "replica/stored_entries.h"
#include "store/header.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint64_t kCleanerRestMs = 200;  // then no loop goes by an older view any more
constexpr uint64_t kCleanerAgainMs = 50;  // before what was left is looked at again
constexpr uint32_t kCleanerPageEntries = 1000;

}  // namespace

Cleaner::Cleaner(const Deps& deps)
    : deps_(deps), pages_(deps.waits, &deps.pacer, [this](Page&& page, const Turn& turn) {
        OnScanned(page, turn);
      }) {}

// Where nothing is given up nothing has to be looked at.
void Cleaner::OnEpoch(const Turn& turn) {
  const ClusterView& view = *turn.view;
  const bool was_clean = epoch_ != 0 && deps_.cluster.clean_epoch() == epoch_;
  const std::vector<bool> held = std::exchange(holds_, {});
  bool gives_up = held.size() != view.topology().vnode_count();
  for (uint32_t vnode = 0; vnode < view.topology().vnode_count(); ++vnode) {
    holds_.push_back(view.ReplicasOf(vnode).Has(kSelf));
    gives_up = gives_up || (held[vnode] && !holds_[vnode]);
  }
  Begin(epoch_ == 0 ? 0 : turn.now_ms + kCleanerRestMs);
  epoch_ = view.epoch();
  if (was_clean && !gives_up) deps_.cluster.set_clean_epoch(epoch_);
}

void Cleaner::Begin(uint64_t at_ms) {
  pages_.Discard();
  pages_.RestUntil(at_ms);
  vnode_ = 0;
  from_.clear();
  leaves_some_ = false;
}

// Of vnodes that this node has given up. The scan does not see a group or share that creates its
// key. If that ended later, it would leave a record or an undecided group behind for good.
bool Cleaner::HasWritesInFlight(const Turn& turn) const {
  for (uint32_t index = 0; index < deps_.stripes.size(); ++index) {
    std::lock_guard lock(deps_.stripes[index].mutex());
    for (const std::string& key : deps_.primaries[index].KeysInFlight()) {
      if (!holds_[turn.view->VnodeOfRecordKey(key)]) return true;
    }
  }
  return false;
}

void Cleaner::OnTick(const Turn& turn) {
  const ClusterView& view = *turn.view;
  if (view.epoch() != epoch_) OnEpoch(turn);
  if (!pages_.MayRead(turn) || deps_.disk.failed()) return;
  if (deps_.cluster.clean_epoch() == epoch_) return;
  if (deps_.stripes.index_backlog().holds_background) return;
  if (vnode_ == 0 && from_.empty() && HasWritesInFlight(turn)) leaves_some_ = true;
  const uint32_t vnodes = view.topology().vnode_count();
  while (vnode_ < vnodes && holds_[vnode_]) ++vnode_;
  if (vnode_ == vnodes) {
    if (leaves_some_) return Begin(turn.now_ms + kCleanerAgainMs);
    DropGroups(turn);
    return deps_.cluster.set_clean_epoch(epoch_);
  }
  uint32_t end = vnode_ + 1;
  while (end < vnodes && !holds_[end]) ++end;
  if (from_.empty()) from_ = SlotStart(view.topology().SlotsOf(vnode_).first);
  as_of_ = deps_.store.last_sequence();
  const std::string until = SlotStart(view.topology().SlotsOf(end - 1).second + 1u);
  pages_.Read({.after = as_of_, .from = from_, .until = until, .entries_max = kCleanerPageEntries},
              turn);
}

void Cleaner::OnScanned(const Page& page, const Turn& turn) {
  if (turn.view->epoch() != epoch_) return;
  Free(page, turn);
  from_ = page.next;
  // The range has come to its end.
  while (from_.empty() && vnode_ < holds_.size() && !holds_[vnode_]) ++vnode_;
  OnTick(turn);
}

// The keys' new replicas conclude these groups.
void Cleaner::DropGroups(const Turn& turn) {
  for (uint32_t index = 0; index < deps_.stripes.size(); ++index) {
    Stripe& stripe = deps_.stripes[index];
    std::lock_guard lock(stripe.mutex());
    for (const UndecidedGroup& group : stripe.undecided().All()) {
      if (!holds_[turn.view->VnodeOfRecordKey(group->items.front().key)]) stripe.DropGroup(*group);
    }
  }
}

// As if nothing had ever been there: nobody has to hear of it.
void Cleaner::Free(const Page& page, const Turn& turn) {
  for (const Entry& each : page) {
    const uint32_t vnode = turn.view->VnodeOfRecordKey(each.key);
    if (holds_[vnode]) continue;
    Stripe& stripe = deps_.stripes.OfVnode(vnode);
    std::lock_guard lock(stripe.mutex());
    if (HasHeader(each.value) &&
        stripe.WriteUnloaded(as_of_, each.key, HeaderOfEntry(each, stripe.flushed(DbOf(each.key))),
                             {}))
      continue;
    CachedRecord* entry = stripe.FindAsOf(as_of_, each.key, each.value);
    const bool is_free = entry != nullptr && entry->pins == 0;
    leaves_some_ = leaves_some_ || !is_free;
    if (is_free && !entry->record.empty()) stripe.Write(*entry, Record());
  }
}

}  // namespace kindred
