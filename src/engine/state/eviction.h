// This node's data limit, eviction policy and eviction statistics. The server sets the limit and
// the policy, and loop 0's Evictor reports the rest. Commands that add data check for room first
// (state/room.h).
//
// Any thread.
#ifndef KINDRED_STATE_EVICTION_H_
#define KINDRED_STATE_EVICTION_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <mutex>

#include "base/mutex.h"
#include "cache/key_uses.h"

namespace kindred {

struct EvictionSettings {
  // Which keys go first: those that were used least lately, or least often; any; those that expire
  // next.
  enum class By : uint8_t { kNothing, kTime, kFrequency, kRandom, kExpiry };

  uint64_t bytes_max = 0;  // 0: no limit
  By by = By::kNothing;
  bool only_volatile = false;  // only keys that expire
  uint32_t samples = 5;        // of so many that are looked at one goes
  uint32_t lfu_log_factor = 10;
  uint32_t lfu_decay_minutes = 1;

  bool GoesByUse() const { return by == By::kTime || by == By::kFrequency; }
  bool operator==(const EvictionSettings&) const = default;
};

class Eviction {
 public:
  // kScarce: commands that add data wait until more has gone. kNone: they are refused.
  enum class Room : uint8_t { kSome, kScarce, kNone };
  // When a write goes by the stripes' totals rather than by room(). kNever: they are not known.
  // kAlways: nothing is evicted, so the limit is exact.
  enum class Recount : uint8_t { kNot, kWhenFull, kAlways };

  static constexpr size_t kLeastRecordBytes = 100;  // where these do not fit nothing does

  void Set(const EvictionSettings& settings) {
    std::lock_guard lock(mutex_);
    if (settings == settings_) return;
    settings_ = settings;
    uses_.set_rules({settings.by == EvictionSettings::By::kFrequency, settings.lfu_log_factor,
                     settings.lfu_decay_minutes});
    bytes_max_.store(settings.bytes_max, std::memory_order_relaxed);
    // The next tick knows more.
    set_room(settings.bytes_max == 0 ? Room::kSome : Room::kScarce);
  }
  EvictionSettings settings() const {
    std::lock_guard lock(mutex_);
    return settings_;
  }

  void set_room(Room room) { room_.store(room, std::memory_order_relaxed); }
  Room room() const { return room_.load(std::memory_order_relaxed); }

  uint64_t bytes_max() const { return bytes_max_.load(std::memory_order_relaxed); }
  void set_recount(Recount recount) { recount_.store(recount, std::memory_order_relaxed); }
  Recount recount() const { return recount_.load(std::memory_order_relaxed); }

  // Whether the sweeper runs.
  void set_active_expiry(bool on) { active_expiry_.store(on, std::memory_order_relaxed); }
  bool active_expiry() const { return active_expiry_.load(std::memory_order_relaxed); }
  // A write waits for the room of expired keys, so the sweeper is to begin a pass now.
  void WantSweep() { wants_sweep_.store(true, std::memory_order_relaxed); }
  bool TakeWantsSweep() { return wants_sweep_.exchange(false, std::memory_order_relaxed); }
  // When the last pass that has ended began.
  void set_swept_ms(uint64_t now_ms) { swept_ms_.store(now_ms, std::memory_order_release); }
  uint64_t swept_ms() const { return swept_ms_.load(std::memory_order_acquire); }

  // Commands that add data wait for expiry or the reaper (maintenance/garbage_throttle.h).
  void set_holds_writers(bool holds) { holds_writers_.store(holds, std::memory_order_relaxed); }
  bool holds_writers() const { return holds_writers_.load(std::memory_order_relaxed); }

  void set_kept_bytes(uint64_t bytes) { kept_bytes_.store(bytes, std::memory_order_relaxed); }
  uint64_t kept_bytes() const { return kept_bytes_.load(std::memory_order_relaxed); }

  KeyUses& uses() { return uses_; }

  void NoteEvicted() { evicted_keys_.fetch_add(1, std::memory_order_relaxed); }
  uint64_t evicted_keys() const { return evicted_keys_.load(std::memory_order_relaxed); }

 private:
  mutable Mutex mutex_;
  EvictionSettings settings_ GUARDED_BY(mutex_);
  std::atomic<Room> room_{Room::kSome};
  std::atomic<uint64_t> bytes_max_{0};  // of settings_
  std::atomic<Recount> recount_{Recount::kNot};
  std::atomic<bool> active_expiry_{true};
  std::atomic<bool> wants_sweep_{false};
  std::atomic<bool> holds_writers_{false};
  std::atomic<uint64_t> swept_ms_{0};
  std::atomic<uint64_t> kept_bytes_{0};
  std::atomic<uint64_t> evicted_keys_{0};
  KeyUses uses_;
};

}  // namespace kindred

#endif  // KINDRED_STATE_EVICTION_H_
