#include "maintenance/kept_counter.h"

#include <algorithm>
#include <mutex>
#include <utility>
#include <vector>

#include "replica/stored_entries.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint32_t kCountPageEntries = 1000;

size_t BytesOf(const Entry& entry, const FlushWatermarks& flushes) {
  return KeptBytesOf(entry.key, HeaderOfEntry(entry, flushes.flushed(DbOf(entry.key))));
}

}  // namespace

KeptCounter::KeptCounter(const Deps& deps)
    : deps_(deps), pages_(deps.waits, &deps.pacer, [this](Page&& page, const Turn& turn) {
        OnScanned(page, turn);
      }) {
  std::lock_guard lock(deps_.stripes[0].mutex());
  is_begun_ = is_counted_ = deps_.stripes[0].kept().is_counted();
}

void KeptCounter::Commit(const KeptChange& change) {
  Batch batch;
  batch.Reserve(0);  // or g++ 12 takes the move of its empty vectors for an uninitialised read
  batch.kept.push_back(change);
  deps_.store.Commit(std::move(batch));
}

void KeptCounter::OnTick(bool wanted, const Turn& turn) {
  if (pages_.is_reading()) return;  // what is read is of no use to another walk
  if (is_begun_ != wanted) {
    if (is_counted_) Commit(kForgetKept);  // before the stripes stop storing their changes
    for (uint32_t index = 0; index < deps_.stripes.size(); ++index) {
      Stripe& stripe = deps_.stripes[index];
      std::lock_guard lock(stripe.mutex());
      wanted ? stripe.kept().Begin() : stripe.kept().Stop();
    }
    is_begun_ = wanted;
    is_counted_ = false;
    next_key_.clear();
    pages_.RestUntil(0);
  }
  if (!is_begun_ || is_counted_ || !pages_.MayRead(turn)) return;
  pages_.Read(
      {.after = deps_.store.last_sequence(), .from = next_key_, .entries_max = kCountPageEntries},
      turn);
}

void KeptCounter::OnScanned(const Page& page, const Turn& turn) {
  if (!is_begun_) return;
  std::vector<std::vector<std::pair<std::string_view, size_t>>> by_stripe(deps_.stripes.size());
  for (const Entry& entry : page) {
    if (DbOf(entry.key) == kOwnDatabase) continue;
    const uint32_t vnode = turn.view->topology().VnodeOf(SplitRecordKey(entry.key)->slot);
    by_stripe[deps_.stripes.IndexOf(vnode)].emplace_back(entry.key, BytesOf(entry, deps_.flushes));
  }
  is_counted_ = page.next.empty();
  if (is_counted_) Commit(kForgetKept);
  for (uint32_t index = 0; index < deps_.stripes.size(); ++index) {
    Stripe& stripe = deps_.stripes[index];
    std::lock_guard lock(stripe.mutex());
    for (const auto& [record_key, bytes] : by_stripe[index]) {
      if (!stripe.kept().HasChanged(record_key)) stripe.kept().Count(DbOf(record_key), bytes);
    }
    stripe.kept().Pass(page.next);
    Batch batch;
    if (is_counted_) stripe.kept().AddTotalsTo(&batch);
    if (!batch.kept.empty()) deps_.store.Commit(std::move(batch));
  }
  if (is_counted_) Commit({.what = KeptChange::What::kComplete});
  next_key_ = page.next;
  OnTick(/*wanted=*/true, turn);
}

}  // namespace kindred
