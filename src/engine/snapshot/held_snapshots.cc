#include "snapshot/held_snapshots.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "store/header.h"

namespace kindred {
namespace {

constexpr size_t kSnapshotPageBytes = 256u << 10;
// A backup that is behind asks for more entries, and gets more bytes with them.
constexpr size_t kSnapshotBytesPerEntry = 64;
constexpr size_t kSnapshotPageBytesMax = 2u << 20;

std::optional<Page> ReadSnapshotKeys(Store& store, const SnapshotRead& read) {
  Page page;
  size_t bytes = 0;
  for (const std::string& key : read.keys) {
    if (bytes > kSnapshotPageBytes) {
      page.next = key;
      break;
    }
    auto one =
        store.ScanSnapshot(read.snapshot, {static_cast<Column>(read.column), key, key + '\0'});
    if (!one.has_value()) return std::nullopt;
    if (!one->empty()) bytes += page.emplace_back(std::move(one->front())).value.size();
  }
  return page;
}

}  // namespace

HeldSnapshots::HeldSnapshots(const Settings& settings, Store& store)
    : settings_(settings), store_(store) {}

bool HeldSnapshots::Freeze(uint64_t snapshot, uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  if (held_.size() >= kHeldMax || held_.contains(snapshot)) return false;
  if (!store_.Freeze(snapshot, frozen_ms_max())) return false;
  if (Sabotaged(settings_.rules.freeze_stores)) store_.Thaw(snapshot);
  held_[snapshot].until_ms = now_ms + frozen_ms_max();
  return true;
}

bool HeldSnapshots::Thaw(uint64_t snapshot) {
  std::lock_guard lock(mutex_);
  const auto found = held_.find(snapshot);
  if (found == held_.end()) return false;
  if (!store_.Thaw(snapshot) && !Sabotaged(settings_.rules.freeze_stores)) return false;
  found->second = {.is_frozen = false, .until_ms = found->second.until_ms + kKeptMs};
  return true;
}

void HeldSnapshots::OnKeep(const SnapshotKeep& keep, uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  const auto found = held_.find(keep.snapshot);
  if (found == held_.end()) return;
  if (!keep.keeps) {
    store_.ReleaseSnapshot(keep.snapshot);
    held_.erase(found);
  } else if (!found->second.is_frozen) {
    found->second.until_ms = now_ms + kKeptMs;
  }
}

void HeldSnapshots::OnTick(uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  std::erase_if(held_, [&](const auto& each) {
    const bool is_over = now_ms >= each.second.until_ms;
    if (is_over) store_.ReleaseSnapshot(each.first);
    return is_over;
  });
}

SnapshotTell HeldSnapshots::Read(const SnapshotRead& read) const {
  if (read.wants_digests) {
    const std::optional<StoredDigests> digests = store_.DigestsOfSnapshot(read.snapshot);
    if (!digests.has_value()) return {read.id, false};
    return {read.id, true, {{"", digests->Encode()}}};
  }
  const size_t bytes_max = std::clamp(read.entries_max * kSnapshotBytesPerEntry, kSnapshotPageBytes,
                                      kSnapshotPageBytesMax);
  const bool omits_bodies = read.column == SnapshotRead::kHeaders;
  const ScanRequest range{
      .column = omits_bodies ? Column::kRecords : static_cast<Column>(read.column),
      .from = read.from,
      .until = read.until,
      .entries_max = std::max(read.entries_max, 1u),
      .bytes_max = bytes_max,
      .omits_bodies = omits_bodies};
  std::optional<Page> page = read.keys.empty() ? store_.ScanSnapshot(read.snapshot, range)
                                               : ReadSnapshotKeys(store_, read);
  if (!page.has_value()) return {read.id, false};
  SnapshotTell tell{read.id, true, {}, std::move(page->next)};
  tell.items.reserve(page->size());
  for (auto& [key, value] : *page) {
    if (range.column == Column::kRecords && !omits_bodies)
      value.erase(0, value.size() - WithoutHeader(value).size());
    tell.items.push_back({std::move(key), std::move(value)});
  }
  return tell;
}

}  // namespace kindred
