// The keys on which transactions of this node have lately lost to others. The next ones
// queue for them from the start, since a lost try costs a dropped part in each of its other vnodes.
//
// Threads: has its own lock; every loop may call every method.
#ifndef KINDRED_ROUTING_CONTENDED_KEYS_H_
#define KINDRED_ROUTING_CONTENDED_KEYS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "base/hash.h"
#include "base/mutex.h"

namespace kindred {

class ContendedKeys {
 public:
  void Note(std::string_view record_key, uint64_t now_ms);

  bool Has(std::string_view record_key, uint64_t now_ms) const;
  // They are so few that a batch of pipelines has several commands for each. To lock them then
  // costs less than to run the commands one by one.
  bool AreFew(uint64_t now_ms) const;

 private:
  static constexpr size_t kKeysMax = 16'384;
  static constexpr size_t kFewMax = 256;
  static constexpr uint64_t kRememberedMs = 2000;

  std::atomic<uint64_t> any_until_ms_{0};  // spares the lock while nothing is contended
  mutable Mutex mutex_;
  absl::flat_hash_map<uint64_t, uint64_t> until_ms_ GUARDED_BY(mutex_);  // by hash
  uint64_t period_ GUARDED_BY(mutex_) = 0;   // of kRememberedMs, in which a key was last noted
  size_t in_period_ GUARDED_BY(mutex_) = 0;  // different keys
  uint64_t many_until_ms_ GUARDED_BY(mutex_) = 0;
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_CONTENDED_KEYS_H_
