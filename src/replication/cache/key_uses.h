// When each key was last used through this node, and how often: for LRU and LFU eviction, OBJECT
// IDLETIME and OBJECT FREQ. It knows a key by 32 bits of its hash and takes 8 bytes for it, so it
// covers far more keys than the record cache. A key's entry outlasts its deletion.
//
// The table grows as needed, one shard at a time. At its limit, a new key replaces the entry of its
// bucket that would be evicted first.
//
// The counter is Redis's logarithmic one, with four more bits below the point. So it tells three
// uses from ten, and the counters of several nodes can be added up.
//
// Any thread. Of two simultaneous uses of a key, one may not be counted.
#ifndef KINDRED_CACHE_KEY_USES_H_
#define KINDRED_CACHE_KEY_USES_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "base/mutex.h"

namespace kindred {

// What one node, or several, know of a key.
struct KeyUsage {
  static constexpr uint32_t kUnit = 16;  // of the counter
  static constexpr uint32_t kCounterMax = 255 * kUnit;

  bool is_known() const { return counter != 0; }
  // The lowest is evicted first. An unknown key has 0.
  uint64_t Rank(bool by_frequency) const;
  // Adds the uses through another node.
  void Add(const KeyUsage& other, uint32_t log_factor);

  uint32_t counter = 0;
  uint32_t idle_tenths = 0;  // of a second, since the last known use
  // It has been idle at least so long, even if a later use was forgotten.
  uint32_t idle_tenths_min = 0;
};

class KeyUses {
 public:
  static constexpr size_t kEntryBytes = 8;
  static constexpr size_t kLeastLimitBytes = 1 << 20;
  struct Rules {
    bool by_frequency = false;
    uint32_t log_factor = 10;
    uint32_t decay_minutes = 1;  // 0: none
  };

  // `db` is the stored number.
  static uint32_t HashOf(std::string_view key, uint8_t db);

  void set_rules(const Rules& rules);
  Rules rules() const;
  void set_uptime_ms(uint64_t ms);
  void set_bytes_max(size_t bytes) { bytes_max_ = bytes; }
  size_t bytes() const { return bytes_; }
  // Whether a key has been forgotten, or the table has grown, since the last call.
  bool TakeWasFull() { return was_full_.exchange(false); }

  // Both wait for the memory of several keys at once.
  void Count(std::span<const uint32_t> hashes);
  std::vector<KeyUsage> Find(std::span<const uint32_t> hashes) const;

 private:
  static constexpr size_t kShards = 256;
  static constexpr size_t kWays = 16;
  using Cell = std::atomic<uint64_t>;
  struct alignas(64) Bucket : std::array<Cell, kWays> {};
  struct Shard {
    std::vector<Bucket> buckets;
    std::atomic<uint32_t> forgotten{0};  // the time of the latest use that it has dropped
  };

  void Fetch(uint32_t hash) const REQUIRES_SHARED(mutex_);
  bool TryCount(uint32_t hash, uint32_t random) REQUIRES_SHARED(mutex_);
  void Insert(Shard& shard, uint64_t entry) REQUIRES_SHARED(mutex_);
  size_t NextSizeOf(const Shard& shard) const;
  void Resize(Shard& shard);
  uint32_t TenthsSince(uint32_t time) const;
  KeyUsage UsageOf(uint64_t entry) const REQUIRES_SHARED(mutex_);

  // Shared for the cells; exclusive to change the rules or the size of a shard.
  mutable SharedMutex mutex_;
  std::atomic<uint32_t> counted_{0};  // the source of random numbers
  Rules rules_ GUARDED_BY(mutex_);
  std::atomic<uint32_t> now_{0};  // tenths of a second
  std::atomic<size_t> bytes_max_{0};
  std::atomic<size_t> bytes_{0};
  std::atomic<bool> was_full_{false};
  std::vector<Shard> shards_ GUARDED_BY(mutex_){kShards};
};

}  // namespace kindred

#endif  // KINDRED_CACHE_KEY_USES_H_
