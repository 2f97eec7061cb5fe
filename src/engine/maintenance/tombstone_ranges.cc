#include "maintenance/tombstone_ranges.h"

#include <utility>

#include "replica/stored_entries.h"
#include "replica/stripe.h"
#include "store/keys.h"

namespace kindred {

TombstoneRanges::TombstoneRanges(Store& store, Waits& waits, OnKeys on_keys)
    : store_(store),
      on_keys_(std::move(on_keys)),
      walk_(waits, nullptr, std::bind_front(&TombstoneRanges::OnPage, this)) {}

bool TombstoneRanges::Add(const std::string& record_key) {
  const auto [found, is_new] = by_slot_.try_emplace(SplitRecordKey(record_key)->slot);
  Range& range = found->second;
  if (is_new || record_key < range.first) range.first = record_key;
  if (record_key > range.last) range.last = record_key;
  return !is_new;
}

// The slots take turns, as one may get new tombstones all the time.
void TombstoneRanges::Read(uint32_t records_max, const Turn& turn) {
  while (!reading_.has_value() && !by_slot_.empty()) {
    const auto behind = by_slot_.upper_bound(slot_);
    const auto next = by_slot_.extract(behind != by_slot_.end() ? behind : by_slot_.begin());
    slot_ = next.key();
    if (turn.view->PrimaryOf(turn.topology().VnodeOf(slot_)) == kSelf)
      reading_ = std::move(next.mapped());
  }
  if (!reading_.has_value() || !walk_.MayRead(turn)) return;
  walk_.Read({.after = store_.last_sequence(),
              .from = reading_->first,
              .until = reading_->last + '\0',
              .entries_max = records_max},
             turn);
}

void TombstoneRanges::OnPage(Page&& page, const Turn& turn) {
  if (page.next.empty()) reading_.reset();
  if (reading_.has_value()) reading_->first = std::move(page.next);
  std::vector<std::string> keys;
  for (Entry& entry : page) {
    if (Stripe::HoldsTooMuch(HeaderOfEntry(entry).outline())) keys.push_back(std::move(entry.key));
  }
  on_keys_(std::move(keys), turn);
}

}  // namespace kindred
