// How lately, or how often, keys are used: by that eviction chooses (maintenance/evictor.h). A
// record in memory has 24 bits for it, as objects have on Redis. They are one of these, and after a
// change from one to the other they settle by and by:
//
//   time       tenths of a second on a clock of this machine
//   frequency  a counter up to 255 that grows the more slowly the larger it is; above it the minute
//              in which it was looked at last, since when it has lost one for each `decay_minutes`
//
// What others are told is a key's *worth*: the larger the longer it is to be kept, and 0 for one
// that is not in memory, as nobody has used it lately.
//
// Part of a stripe; guarded by its lock.
#ifndef KINDRED_REPLICA_KEY_USES_H_
#define KINDRED_REPLICA_KEY_USES_H_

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

#endif  // KINDRED_REPLICA_KEY_USES_H_
