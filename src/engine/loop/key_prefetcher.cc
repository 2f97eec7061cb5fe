#include "loop/key_prefetcher.h"

#include <algorithm>
#include <mutex>

#include "base/prefetch.h"

namespace kindred {

namespace {

// The hardware prefetcher takes over for the rest of a longer value.
constexpr size_t kPayloadBytesMax = 128;

}  // namespace

void KeyPrefetcher::Add(uint32_t vnode, std::string_view record_key) {
  if (count_ == kKeysMax) return;
  const auto replicas = view_.MemoryOf(vnode);
  Prefetch(replicas.data(), replicas.size());
  stripe_indexes_.push_back(stripes_.IndexOf(vnode));
  caches_[count_] = &stripes_[stripe_indexes_.back()].cache();
  vnodes_[count_] = vnode;
  hashes_[count_++] = RecordCache::GlanceOf(record_key);
}

void KeyPrefetcher::FetchRecords(absl::FunctionRef<void(uint32_t vnode)> also) {
  // All locks are taken first, because locking or unlocking waits for the prefetches under way. The
  // keys of a stripe that another thread holds are left out: that thread may be reading a file.
  absl::InlinedVector<std::unique_lock<Stripe::Mutex>, kKeysMax> locks;
  size_t kept = 0;
  for (size_t i = 0; i < count_; ++i) {
    const auto kept_end = caches_.begin() + kept;
    if (std::find(caches_.begin(), kept_end, caches_[i]) == kept_end &&
        !locks.emplace_back(stripes_[stripe_indexes_[i]].mutex(), std::try_to_lock).owns_lock())
      continue;
    caches_[kept] = caches_[i];
    vnodes_[kept] = vnodes_[i];
    hashes_[kept++] = hashes_[i];
  }
  count_ = kept;

  // One pass for each step of a look-up: the table, the entry, the value.
  std::array<const CachedRecord*, kKeysMax> entries;
  for (size_t i = 0; i < count_; ++i) caches_[i]->FetchTable(hashes_[i]);
  for (size_t i = 0; i < count_; ++i) also(vnodes_[i]);
  for (size_t i = 0; i < count_; ++i) entries[i] = caches_[i]->FetchEntry(hashes_[i]);
  for (size_t i = 0; i < count_; ++i) {
    if (entries[i] == nullptr || entries[i]->record.versions.empty()) continue;
    const SharedBytes& payload = entries[i]->record.versions.front().payload;
    if (payload.edited() == nullptr)
      Prefetch(payload.str().data(), std::min(payload.size(), kPayloadBytesMax));
  }
}

}  // namespace kindred
