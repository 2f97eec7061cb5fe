// The unpacked form of a cached record, for one that is in use or was recently
// (cache/record_cache.h).
//
// Owned by a stripe; guarded by its lock.
#ifndef KINDRED_CACHE_CACHED_RECORD_H_
#define KINDRED_CACHE_CACHED_RECORD_H_

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/container/inlined_vector.h"
#include "causal/record.h"

namespace kindred {

// The order of the members is that in which a look-up waits for memory. It takes four lines of the
// processor's cache; a little more, and allocators would round it up to five.
struct CachedRecord {
  explicit CachedRecord(std::string_view record_key)
      : key_bytes(record_key.begin(), record_key.end()) {}

  std::string_view key() const { return {key_bytes.data(), key_bytes.size()}; }

  bool Evictable(uint64_t durable) const {
    return pins == 0 && logged == nullptr && sequence <= durable && logged_sequence <= durable;
  }

  absl::InlinedVector<char, 32> key_bytes;  // most keys lie within
  uint64_t sequence = 0;                    // of the batch that brought what is shown
  uint32_t pins = 0;                        // by operations in flight
  bool used : 1 = false;                    // since the cache has passed it
  bool settled : 1 = false;                 // what is shown is known to be decided
  bool is_as_stored : 1 = false;            // the store is known to have just these bytes
  bool has_body : 1 = false;                // the store has it as a header and a body
  bool is_claimed : 1 = false;              // see KeyQueues::Claim
  // Only the header is loaded: `record` has one version, which lacks its payload. It is durable,
  // and nothing is logged. An entry that is whole never becomes an outline (replica/stripe.h).
  bool is_outline : 1 = false;
  Record record;  // what this replica shows
  // What the store holds, where that differs: a primary's own copy is logged before it shows.
  Record* logged = nullptr;      // its write owns it
  uint64_t logged_sequence = 0;  // of the last batch that touched the key
  // As a primary: known to be fresh under the grant held since then; 0: not.
  uint64_t fresh_since = 0;
  // The generation of its vnode in which it was the same at enough replicas
  // (state/cache_generations.h); 0: in none.
  uint64_t generation = 0;
  uint64_t omitted_bytes = 0;  // of the payload of an outline

 private:
  friend class RecordCache;
  static constexpr size_t kUnlisted = SIZE_MAX;
  size_t listed_at = kUnlisted;  // among the open ones that may be packed
  size_t charged = 0;            // bytes
};
static_assert(sizeof(CachedRecord) <= 256);

#if defined(__GNUC__) && !defined(__clang__)
// g++ 12 takes the copy of unused inline space for a read of uninitialised memory.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wmaybe-uninitialized"
#endif

// Those of some keys, most often of one.
struct CachedRecords : absl::InlinedVector<CachedRecord*, 1> {};

#if defined(__GNUC__) && !defined(__clang__)
#pragma GCC diagnostic pop
#endif

}  // namespace kindred

#endif  // KINDRED_CACHE_CACHED_RECORD_H_
