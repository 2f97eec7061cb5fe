// CPU prefetching for the record cache. It changes no state and reads no disk: it only saves time.
//
// A look-up in the cache has up to three CPU cache misses, each of which depends on the one before:
// the hash table, the entry, and the value. When a loop knows its next keys, as in a pipeline or a
// batch of messages, this class prefetches the first step for all of them, then the second, then
// the third. So the misses of different keys overlap, and the look-ups that follow find their data.
//
// A value on the stack of one loop, which holds no stripe's lock.
#ifndef KINDRED_LOOP_KEY_PREFETCHER_H_
#define KINDRED_LOOP_KEY_PREFETCHER_H_

#include <array>
#include <functional>

#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "request/cluster_view.h"
#include "state/stripes.h"

namespace kindred {

class KeyPrefetcher {
 public:
  static constexpr size_t kKeysMax = 16;

  KeyPrefetcher(Stripes& stripes, const ClusterView& view) : stripes_(stripes), view_(view) {}

  // Keys beyond kKeysMax are ignored.
  void Add(uint32_t vnode, std::string_view record_key);
  // Prefetches for the added keys. `also` may prefetch more for each one's vnode, under the lock of
  // its stripe.
  void FetchRecords(absl::FunctionRef<void(uint32_t vnode)> also = [](uint32_t) {});

 private:
  Stripes& stripes_;
  const ClusterView& view_;
  size_t count_ = 0;  // of keys; the members below have an element for each
  std::array<uint32_t, kKeysMax> vnodes_{};
  std::array<const RecordCache*, kKeysMax> caches_{};
  std::array<RecordCache::Glance, kKeysMax> hashes_;
  absl::InlinedVector<uint32_t, kKeysMax> stripe_indexes_;
};

// To be called in each iteration over `items`. Every kKeysMax-th call prefetches as many keys.
void PrefetchFrom(size_t i, const auto& items, const auto& key_of, Stripes& stripes,
                  const ClusterView& view) {
  if (i % KeyPrefetcher::kKeysMax != 0) return;
  KeyPrefetcher ahead(stripes, view);
  for (const size_t end = std::min(items.size(), i + KeyPrefetcher::kKeysMax); i < end; ++i) {
    const std::string_view key = std::invoke(key_of, items[i]);
    if (!key.empty()) ahead.Add(view.VnodeOfRecordKey(key), key);
  }
  ahead.FetchRecords();
}

// One pass over the entries of a frame, which have a `stripe`, an `index` and a `vnode`. It sorts
// them, and calls visit(stripe, its entries) under each stripe's lock, with their records fetched.
template <typename Entry>
void VisitByStripe(std::vector<Entry>& entries, Stripes& stripes, const ClusterView& view,
                   const auto& key_of, const auto& fetch_also, const auto& visit) {
  std::ranges::sort(entries, {},
                    [](const Entry& each) { return uint64_t{each.stripe} << 32 | each.index; });
  size_t fetched = entries.size() == 1 ? 1 : 0;
  for (size_t begin = 0, end = 0; begin < entries.size(); begin = end) {
    while (end < entries.size() && entries[end].stripe == entries[begin].stripe) ++end;
    while (fetched < end) {
      KeyPrefetcher ahead(stripes, view);
      const size_t until = std::min(entries.size(), fetched + KeyPrefetcher::kKeysMax);
      for (; fetched < until; ++fetched)
        ahead.Add(entries[fetched].vnode, key_of(entries[fetched]));
      ahead.FetchRecords(fetch_also);
    }
    Stripe& stripe = stripes[entries[begin].stripe];
    std::lock_guard lock(stripe.mutex());
    visit(stripe, std::span<const Entry>(entries).subspan(begin, end - begin));
  }
}

}  // namespace kindred

#endif  // KINDRED_LOOP_KEY_PREFETCHER_H_
