#include "maintenance/splitter.h"

#include <algorithm>
#include <functional>
#include <mutex>
#include <utility>

#include "replica/stored_entries.h"
#include "store/header.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint64_t kStorePositionMs = 1000;

}  // namespace

Splitter::Splitter(const Deps& deps)
    : deps_(deps), pages_(deps.waits, &deps.pacer, std::bind_front(&Splitter::OnScanned, this)) {
  std::string position;
  if (deps.settings.body_bytes_min == 0) {
    MoveTo({});
  } else if (deps.store.Load(Column::kMeta, kSplitPositionKey, &position) == Found::kFound) {
    MoveTo(position);
  }
}

void Splitter::MoveTo(const std::string& position) {
  from_ = position;
  is_done_ = position.empty();
  const uint32_t slot = std::min<uint32_t>(ByteReader(position).U16(), kSlots - 1);
  deps_.stripes.set_slots_to_split(is_done_ ? 0 : kSlots - slot);
}

void Splitter::OnTick(const Turn& turn) {
  if (is_done_) return;
  if (!has_begun_) {
    if (deps_.cluster.finalized_format() < kFormatOfHeaders) return;
    deps_.stripes.StartSplitting(deps_.settings);
    has_begun_ = true;
  }
  if (!pages_.MayRead(turn) || deps_.disk.failed() || deps_.disk.full()) return;
  if (deps_.store.IsThrottled()) return;  // clients would pay for the garbage that it makes
  as_of_ = deps_.store.last_sequence();
  pages_.Read({.after = as_of_, .from = from_, .entries_max = deps_.settings.frame_entries_max},
              turn);
}

void Splitter::OnScanned(const Page& page, const Turn& turn) {
  Uncache(turn);
  const auto busy =
      std::ranges::find_if(page, [&](const Entry& each) { return !Split(each, turn); });
  MoveTo(busy != page.end() ? busy->key : page.next);
  if (is_done_ || turn.now_ms >= store_at_ms_) {
    store_at_ms_ = turn.now_ms + kStorePositionMs;
    Batch batch;
    batch.Put(Column::kMeta, kSplitPositionKey, from_);
    deps_.store.Commit(std::move(batch));
  }
  if (busy == page.end()) OnTick(turn);
}

// False: it has to be read again.
bool Splitter::Split(const Entry& stored, const Turn& turn) {
  if (HasHeader(stored.value) || stored.value.size() < deps_.settings.body_bytes_min) return true;
  Stripe& stripe = deps_.stripes.OfVnode(turn.view->VnodeOfRecordKey(stored.key));
  std::lock_guard lock(stripe.mutex());
  if (!stripe.cache().Has(stored.key)) cached_.push_back(stored.key);
  CachedRecord* entry = stripe.FindAsOf(as_of_, stored.key, stored.value);
  return entry != nullptr && stripe.Split(*entry);
}

// They must not take the place of what clients use.
void Splitter::Uncache(const Turn& turn) {
  for (const std::string& key : std::exchange(cached_, {})) {
    Stripe& stripe = deps_.stripes.OfVnode(turn.view->VnodeOfRecordKey(key));
    std::lock_guard lock(stripe.mutex());
    stripe.Uncache(key, as_of_);
  }
}

}  // namespace kindred
