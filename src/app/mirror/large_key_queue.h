// The large keys that wait for a copy, or are being copied. There are two lanes, so that a key
// which takes minutes does not hold up those which take milliseconds.
//
// A key is in at most one lane, and nobody else writes it meanwhile, so an older copy never
// overwrites a newer one. A key that changes during its copy waits as long as that took, and so
// takes at most half of its lane's time. Such a key is *busy*. Any thread; one lock.
#ifndef KINDRED_MIRROR_LARGE_KEY_QUEUE_H_
#define KINDRED_MIRROR_LARGE_KEY_QUEUE_H_

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "base/mutex.h"
#include "mirror/change_queue.h"

namespace kindred {

class LargeKeyQueue {
 public:
  static constexpr size_t kLanes = 2;
  using Key = DatabaseKey;
  // When a busy key is copied again.
  enum class Pace : uint8_t { kAfterRest, kNotNow, kAtOnce };

  // The key has changed, not before `since_ms`; or without `needs_copy`, it is to be compared.
  void Add(const Key& key, size_t lane, uint64_t since_ms, bool needs_copy = true);
  // Add for a key that keeps its lane. False, and nothing is done, if it is not here.
  bool AddAgain(const Key& key, uint64_t since_ms, bool needs_copy);
  void SetPace(Pace pace);

  std::optional<Key> Begin(size_t lane, uint64_t now_ms);
  // Once after Begin. False: a comparison is enough.
  bool TakeNeedsCopy(const Key& key);
  // Without success, the key is copied again.
  void End(const Key& key, bool has_succeeded, uint64_t now_ms);

  // Of the changes that the target lacks.
  std::optional<uint64_t> OldestMs() const;
  // The keys that are not busy.
  size_t new_keys() const;
  // No key is being copied, and only busy ones wait.
  bool HasOnlyBusyKeys() const;
  // How long the copies that are still needed may take. For a new key that is a guess.
  uint64_t WorkMs(uint64_t now_ms) const;

 private:
  struct Entry {
    size_t lane = 0;  // of its next copy
    uint64_t since_ms = 0;
    bool needs_copy = false;
    std::optional<uint64_t> begun_ms = {};
    std::optional<uint64_t> changed_again_ms = {};
    std::optional<uint64_t> took_ms = {};  // its last copy, if it is busy
  };

  static void NoteChange(Entry& entry, uint64_t since_ms, bool needs_copy);
  uint64_t DueMs(const Entry& entry, uint64_t now_ms) const REQUIRES(mutex_);

  mutable Mutex mutex_;
  std::map<Key, Entry> entries_ GUARDED_BY(mutex_);
  Pace pace_ GUARDED_BY(mutex_) = Pace::kAfterRest;
  // By the time at which they are due.
  std::array<std::multimap<uint64_t, Key>, kLanes> lanes_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_MIRROR_LARGE_KEY_QUEUE_H_
