#include "loop/key_prefetcher.h"

#include <algorithm>
#include <mutex>

#include "base/prefetch.h"

namespace kindred {

namespace {

// Of a long value the processor fetches the rest by itself.
constexpr size_t kPayloadBytesMax = 128;

}  // namespace

void KeyPrefetcher::Add(uint32_t vnode, std::string_view record_key) {
  if (count_ == kKeysMax) return;
  const auto known = view_.MemoryOf(vnode);
  Prefetch(known.data(), known.size());
  to_lock_.push_back(stripes_.IndexOf(vnode));
  caches_[count_] = &stripes_[to_lock_.back()].cache();
  vnodes_[count_] = vnode;
  glances_[count_++] = RecordCache::GlanceOf(record_key);
}

void KeyPrefetcher::FetchRecords(absl::FunctionRef<void(uint32_t vnode)> also) {
  // In one order everywhere, as a flush takes them. Between the steps nothing may be taken or let
  // go: that would wait for all memory that was asked for.
  std::ranges::sort(to_lock_);
  to_lock_.erase(std::unique(to_lock_.begin(), to_lock_.end()), to_lock_.end());
  absl::InlinedVector<std::unique_lock<std::mutex>, kKeysMax> locks;
  for (uint32_t index : to_lock_) locks.emplace_back(stripes_[index].mutex());
  std::array<const CachedRecord*, kKeysMax> entries;
  for (size_t i = 0; i < count_; ++i) caches_[i]->FetchTable(glances_[i]);
  for (size_t i = 0; i < count_; ++i) also(vnodes_[i]);
  for (size_t i = 0; i < count_; ++i) entries[i] = caches_[i]->FetchEntry(glances_[i]);
  for (size_t i = 0; i < count_; ++i) {
    if (entries[i] == nullptr || entries[i]->record.versions.empty()) continue;
    const std::string& payload = entries[i]->record.versions.front().payload;
    Prefetch(payload.data(), std::min(payload.size(), kPayloadBytesMax));
  }
}

}  // namespace kindred
