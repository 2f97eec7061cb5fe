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
  // A stripe that is locked is passed over: its holder may be reading a file. Between the steps
  // nothing may be taken or let go: that would wait for all memory that was asked for.
  absl::InlinedVector<std::unique_lock<Stripe::Mutex>, kKeysMax> locks;
  size_t kept = 0;
  for (size_t i = 0; i < count_; ++i) {
    const auto kept_end = caches_.begin() + kept;
    if (std::find(caches_.begin(), kept_end, caches_[i]) == kept_end &&
        !locks.emplace_back(stripes_[to_lock_[i]].mutex(), std::try_to_lock).owns_lock())
      continue;
    caches_[kept] = caches_[i];
    vnodes_[kept] = vnodes_[i];
    glances_[kept++] = glances_[i];
  }
  count_ = kept;
  std::array<const CachedRecord*, kKeysMax> entries;
  for (size_t i = 0; i < count_; ++i) caches_[i]->FetchTable(glances_[i]);
  for (size_t i = 0; i < count_; ++i) also(vnodes_[i]);
  for (size_t i = 0; i < count_; ++i) entries[i] = caches_[i]->FetchEntry(glances_[i]);
  for (size_t i = 0; i < count_; ++i) {
    if (entries[i] == nullptr || entries[i]->record.versions.empty()) continue;
    const SharedBytes& payload = entries[i]->record.versions.front().payload;
    if (payload.edited() == nullptr)
      Prefetch(payload.str().data(), std::min(payload.size(), kPayloadBytesMax));
  }
}

}  // namespace kindred
