#include "replica/expiry_column.h"

#include <algorithm>
#include <utility>

#include "causal/collection_head.h"

namespace kindred {
namespace {

// When its versions expire, and the first of their elements.
absl::InlinedVector<uint64_t, 2> ExpiryTimesOf(const Record& record) {
  absl::InlinedVector<uint64_t, 2> times;
  for (const Version& version : record.versions) {
    if (version.expires_ms != kNever) times.push_back(version.expires_ms);
    if (!IsCollection(version.kind)) continue;
    if (const uint64_t due_ms = CollectionHead::Of(version).due_ms; due_ms != kNever)
      times.push_back(due_ms);
  }
  if (IsMergeDue(record)) times.push_back(kMergeDueMs);
  return times;
}

}  // namespace

void ExpiryColumn::OnChange(std::string_view key, const Record& before, const Record& after,
                            Batch* batch, uint64_t swept_ms) {
  const auto had = ExpiryTimesOf(before), has = ExpiryTimesOf(after);
  for (uint64_t ms : had) {
    if (ms != swept_ms && std::ranges::count(has, ms) == 0)
      batch->Delete(Column::kExpiry, ExpiryKey(ms, key));
  }
  for (uint64_t ms : has) {
    if (std::ranges::count(had, ms) != 0) continue;
    NoteAdded(ms);
    batch->Put(Column::kExpiry, ExpiryKey(ms, key), {});
  }
}

// No range covers the entries of merges, and the stripes report those themselves.
void ExpiryColumn::NoteAdded(uint64_t ms) {
  if (ms > until_ms_ || ms == kMergeDueMs) return;
  std::lock_guard lock(mutex_);
  if (ms < late_ms_) late_ms_ = ms;
}

uint64_t ExpiryColumn::BeginSweep(uint64_t until_ms) {
  std::lock_guard lock(mutex_);
  until_ms_ = until_ms;
  return late_ms_.exchange(UINT64_MAX);
}

bool ExpiryColumn::DeleteSwept(std::span<const Entry> entries, size_t range_min, Store& store) {
  Batch batch;
  batch.is_deferrable = true;
  if (entries.size() >= range_min) {
    batch.DeleteRange(Column::kExpiry, entries.front().key, entries.back().key + '\0');
  } else {
    for (const Entry& entry : entries) batch.Delete(Column::kExpiry, entry.key);
  }
  std::lock_guard lock(mutex_);
  if (!MayDeleteUpTo(SplitExpiryKey(entries.back().key)->expires_ms)) return false;
  store.Commit(std::move(batch));
  return true;
}

}  // namespace kindred
