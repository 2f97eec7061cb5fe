#include "state/stripes.h"

#include <algorithm>
#include <mutex>
#include <span>
#include <vector>

#include "store/keys.h"
#include "topology/slot.h"

namespace kindred {
namespace {

constexpr size_t kHistoryBytesMin = size_t{4} << 20;
constexpr size_t kHistoryBytesMax = size_t{256} << 20;

// Whether there is no record on the disk at all.
bool HasNoRecords(Store& store) {
  const Page page = store.Scan({.from = {}, .until = {}, .entries_max = 1, .omits_bodies = true});
  return page.empty() && page.next.empty();
}

// `wanted` is by vnode.
void AddKeysOfVnodes(const KeyCounts& counts, const Topology& topology,
                     const std::vector<bool>& wanted, std::span<Counts::Number> totals) {
  for (const auto& [where, total] : counts.by_run()) {
    const auto [first, db] = where;
    const auto last = static_cast<uint16_t>(first + KeyCounts::kRunSlots - 1);
    if (topology.VnodeOf(first) == topology.VnodeOf(last)) {
      if (wanted[topology.VnodeOf(first)]) totals[db].AddTotal(total);
      continue;
    }
    for (uint16_t slot = first; slot <= last; ++slot) {
      if (wanted[topology.VnodeOf(slot)]) totals[db].AddSlot(counts.by_slot().Of(slot, db));
    }
  }
}

}  // namespace

Stripes::Stripes(const Settings& settings, Store& store, const Identity& identity)
    : size_(settings.stripes),
      loops_(settings.loops),
      store_(store),
      cache_budget_(settings.cache_bytes, settings.stripes),
      part_records_{settings.rules.rewrite_parts, settings.rules.keep_other_shares},
      history_(std::clamp(settings.cache_bytes / 8, kHistoryBytesMin, kHistoryBytesMax)) {
  for (uint32_t i = 0; i < size_; ++i) {
    Stripe& stripe =
        *stripes_.emplace_back(std::make_unique<Stripe>(store, cache_budget_, expiry_column_));
    stripe.set_key_feed(&key_feed_);
    for (uint8_t db = 0; db < Stripe::kDatabases; ++db)
      stripe.RestoreFlushed(db, identity.flushed[db]);
  }
  std::string format;
  if (store.Load(Column::kMeta, kValueFormatKey, &format) != Found::kFound)
    store.Load(Column::kMeta, kFormatKey, &format);
  if (format.size() == 1 && format[0] >= kFormatOfCollections) {
    for (const auto& stripe : stripes_) stripe->RestoreFormat(format[0]);
  }
  const bool is_new = identity.is_new && identity.topology.nodes().size() == 1;
  if (is_new || identity.finalized_format >= kFormatOfHeaders) StartSplitting(settings);
  if (identity.kept.is_complete) RestoreKept(identity.kept);
  const auto of_slot = [&](uint16_t slot) -> Stripe& {
    return OfVnode(identity.topology.VnodeOf(slot));
  };
  for (const auto& [vnode, fence] : identity.fences) OfVnode(vnode).RestoreFence(fence);
  for (const auto& [vnode, grant] : identity.grants) OfVnode(vnode).grants().Restore(vnode, grant);
  for (const UndecidedGroup& group : identity.groups) {
    const auto is_delta = [](const Guarded::Item& item) {
      return item.change.what == Change::What::kDelta;
    };
    if (Sabotaged(settings.rules.restore_deltas) && std::ranges::any_of(group->items, is_delta))
      continue;
    of_slot(SplitRecordKey(group->items.front().key)->slot).RestoreStoredGroup(*group);
  }
  for (const DigestChange& digest : identity.digests) {
    of_slot(digest.slot).digests().Restore(digest.slot, digest.sum, digest.dead);
  }
  const Counts counts = store.LoadCounts();
  for (const auto& [where, number] : counts.all()) {
    if (where.second == kOwnDatabase) continue;  // an earlier `kindred salvage` has counted these
    of_slot(where.first).RestoreCounts(CountChangeOf(where.first, where.second, number));
  }
}

void Stripes::RestoreKept(const KeptTotals& totals) {
  for (const auto& stripe : stripes_) {
    stripe->kept().Begin();
    stripe->kept().Pass({});
  }
  for (const auto& [db, bytes] : totals.by_db) {
    if (db < kDatabases) stripes_.front()->kept().Count(db, static_cast<size_t>(bytes));
  }
}

uint64_t Stripes::KeptBytes() const {
  int64_t total = 0;
  for (const auto& stripe : stripes_) total += stripe->kept().total();
  return static_cast<uint64_t>(std::max<int64_t>(total, 0));
}

void Stripes::StartSplitting(const Settings& settings) {
  const Rules& rules = settings.rules;
  const bool stores_outlines = Sabotaged(rules.hide_outlines) ||
                               Sabotaged(rules.log_when_decided) || Sabotaged(rules.load_to_keep);
  for (auto& stripe : stripes_) {
    std::lock_guard lock(stripe->mutex());
    stripe->StartSplitting({settings.body_bytes_min, rules.renew_headers, rules.delete_bodies,
                            rules.hide_outlines, !stores_outlines});
  }
}

std::vector<Counts::Number> Stripes::CountKeys(const Topology& topology,
                                               const std::vector<uint32_t>& vnodes) {
  std::vector<Counts::Number> totals(Stripe::kDatabases);
  const bool wants_all = vnodes.size() == topology.vnode_count();
  std::vector<bool> wanted(topology.vnode_count(), wants_all);
  for (size_t i = 0; !wants_all && i < vnodes.size(); ++i) {
    if (vnodes[i] < wanted.size()) wanted[vnodes[i]] = true;
  }
  // Until all are counted, as a transaction writes in several at once.
  std::vector<std::unique_lock<Stripe::Mutex>> locks;
  locks.reserve(size_);
  for (auto& stripe : stripes_) {
    locks.emplace_back(stripe->mutex());
    const KeyCounts& counts = stripe->key_counts();
    if (wants_all) {
      for (size_t db = 0; db < counts.by_db().size(); ++db) totals[db].AddTotal(counts.by_db()[db]);
    } else {
      AddKeysOfVnodes(counts, topology, wanted, totals);
    }
    if (!stripe->has_uncommitted()) continue;
    const Counts uncommitted = stripe->UncommittedCounts();
    for (const auto& [where, added] : uncommitted.all()) {
      if (!wanted[topology.VnodeOf(where.first)]) continue;
      // The slot is added anew, because its times count only if all of its keys have them.
      const Counts::Number stored = stripe->counts().Of(where.first, where.second);
      Counts::Number counted;
      counted.AddSlot(stored);
      totals[where.second] = totals[where.second] - counted;
      totals[where.second].AddSlot(stored - added);
    }
  }
  return totals;
}

void Stripes::SetAlone(bool is_alone) {
  for (auto& stripe : stripes_) {
    std::lock_guard lock(stripe->mutex());
    stripe->SetAlone(is_alone);
  }
}

void Stripes::KnowThatAllIsEmpty(const Topology& topology) {
  const uint64_t sequence = store_.last_sequence();
  if (store_.durable() < sequence || !HasNoRecords(store_)) return;
  std::vector<std::unique_lock<Stripe::Mutex>> locks;
  locks.reserve(size_);
  for (auto& stripe : stripes_) locks.emplace_back(stripe->mutex());
  if (store_.last_sequence() != sequence) return;  // a client has written something
  Batch batch;
  for (uint32_t i = 0; i < kSlots; ++i) {
    const auto slot = static_cast<uint16_t>(i);
    OfVnode(topology.VnodeOf(slot)).digests().Restore(slot, 0);
    batch.digests.push_back({.slot = slot, .what = DigestChange::What::kSet});
  }
  store_.Commit(std::move(batch));
}

}  // namespace kindred
