// What INFO counts, loop by loop (stats/per_loop.h).
#ifndef KINDRED_STATS_STATISTICS_H_
#define KINDRED_STATS_STATISTICS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <mutex>

#include "stats/per_loop.h"

namespace kindred {

enum class Counter : uint8_t {
  kCommands,
  kErrors,       // Error replies, as far as the session wrote or passed them.
  kHits,         // Keys that were looked up and found ...
  kMisses,       // ... or not (value/lookups.h).
  kConnections,  // Accepted.
  kRejected,     // Refused: maxclients, protected mode.
  kEvicted,      // Disconnected: maxmemory-clients.
  kInputBytes,
  kOutputBytes,
  kReads,            // Times that bytes arrived ...
  kWrites,           // ... or left.
  kAdmissionWaits,   // Times that a connection has waited for room (clients/admission.h) ...
  kAdmissionWaitMs,  // ... and how long.
  kUnknownOutcomes,  // Replies that say that a write may still take effect.
  kOverInputLimit,   // Disconnected: client-query-buffer-limit ...
  kOverOutputLimit,  // ... or client-output-buffer-limit.
};
inline constexpr size_t kCounters = 16;

class Totals {
 public:
  uint64_t operator[](Counter counter) const { return numbers_[static_cast<size_t>(counter)]; }
  uint64_t& operator[](Counter counter) { return numbers_[static_cast<size_t>(counter)]; }
  void Subtract(const Totals& other);

 private:
  std::array<uint64_t, kCounters> numbers_{};
};

// Written by one loop, read by any thread. Loops share no cache lines.
class alignas(64) LoopStatistics {
 public:
  void Add(Counter counter, uint64_t n = 1) { numbers_[static_cast<size_t>(counter)].Add(n); }
  uint64_t Get(Counter counter) const { return numbers_[static_cast<size_t>(counter)].value(); }
  void AddTo(Totals* totals) const;

 private:
  std::array<LoopCounter, kCounters> numbers_;
};

// Any thread.
class Statistics {
 public:
  // The numbers of one loop; they live as long as this.
  LoopStatistics& OfLoop(uint32_t loop);

  Totals total() const;
  void Reset();

  // Once a second, by one thread: from then on rates() are those of the time since the last call.
  struct Rates {
    double commands = 0;  // Each of them in one second.
    double input_bytes = 0;
    double output_bytes = 0;
  };
  void OnSecond(uint64_t now_ms);
  Rates rates() const;

 private:
  PerLoop<LoopStatistics, Totals> loops_;
  mutable std::mutex mutex_;  // Guards what follows.
  Totals before_;             // At the last OnSecond.
  uint64_t before_ms_ = 0;
  Rates rates_;
};

}  // namespace kindred

#endif  // KINDRED_STATS_STATISTICS_H_
