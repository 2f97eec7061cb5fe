// LRU and LFU statistics for eviction (maintenance/evictor.h). A cached record has 24 bits for
// them, like an object in Redis. They hold one of the following, and adapt gradually when the
// policy changes:
//
//   time       tenths of a second on a clock of this machine
//   frequency  a counter up to 255 that grows the more slowly the larger it is; above it the minute
//              in which it was looked at last, since when it has lost one for each `decay_minutes`
//
// Replicas exchange a key's *worth*: the higher, the later it is evicted. An uncached key has not
// been used recently, and is worth 0.
//
// Owned by a stripe; guarded by its lock.
#ifndef KINDRED_CACHE_KEY_USES_H_
#define KINDRED_CACHE_KEY_USES_H_

#include <cstdint>

namespace kindred {

class KeyUses {
 public:
  static constexpr int kBits = 24;
  enum class By : uint8_t { kNothing, kTime, kFrequency };
  struct Rules {
    By by = By::kNothing;
    uint32_t log_factor = 10;
    uint32_t decay_minutes = 1;  // 0: none
  };

  // From now on.
  void Set(const Rules& rules, uint64_t now_ms);
  By by() const { return rules_.by; }
  bool counts() const { return rules_.by != By::kNothing; }

  // Of a record that comes into memory, and what a use makes of it.
  uint32_t First() const;
  uint32_t After(uint32_t use) { return rules_.by == By::kTime ? now_ : Counted(use); }

  uint32_t WorthOf(uint32_t use) const;
  uint32_t UseOf(uint32_t worth) const;  // what has this worth. REQUIRES: it is not 0
  uint64_t IdleMs(uint32_t use) const;
  uint32_t FrequencyOf(uint32_t use) const;

 private:
  uint32_t Counted(uint32_t use);

  Rules rules_;
  uint32_t now_ = 0;     // kTime: what a use leaves
  uint32_t minute_ = 0;  // kFrequency
  uint32_t random_ = 1;
};

}  // namespace kindred

#endif  // KINDRED_CACHE_KEY_USES_H_
