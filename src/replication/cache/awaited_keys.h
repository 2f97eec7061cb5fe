// The keys of commands that wait for other keys to be loaded. The cache does not evict them, even
// beyond its budget: otherwise the records of a command that are larger than the cache together
// would evict each other for ever. Keys are known by their hashes, so a collision keeps one more.
//
// Threads: any. It has its own lock, under which no other is taken.
#ifndef KINDRED_CACHE_AWAITED_KEYS_H_
#define KINDRED_CACHE_AWAITED_KEYS_H_

#include <atomic>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/mutex.h"

namespace kindred {

class AwaitedKeys {
 public:
  // Its keys are awaited as long as it lives. They may be of several caches, which outlive it.
  class Hold {
   public:
    Hold() = default;
    Hold(const Hold&) = delete;
    Hold& operator=(const Hold&) = delete;
    ~Hold();

    void Add(AwaitedKeys& keys, std::string_view key);
    bool empty() const { return held_.empty(); }

   private:
    std::vector<std::pair<AwaitedKeys*, uint64_t>> held_;
  };

  bool Has(std::string_view key) const;

 private:
  std::atomic<bool> is_empty_{true};
  mutable Mutex mutex_;
  absl::flat_hash_map<uint64_t, uint32_t> holds_ GUARDED_BY(mutex_);  // by hash
};

}  // namespace kindred

#endif  // KINDRED_CACHE_AWAITED_KEYS_H_
