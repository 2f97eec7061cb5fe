#ifndef KINDRED_STATS_LOAD_HISTORY_H_
#define KINDRED_STATS_LOAD_HISTORY_H_

// A node's load in each of the last seconds, for the console's charts. It covers commands on data,
// so neither monitoring nor the wait of a blocking command shows in it.
//
// Any thread; one lock.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <vector>

#include "base/mutex.h"
#include "stats/command_statistics.h"

namespace kindred {

struct LoadSample {
  uint64_t at_ms = 0;  // by the steady clock
  uint64_t reads_per_s = 0;
  uint64_t writes_per_s = 0;  // with scripts
  uint64_t errors_per_s = 0;
  std::optional<uint64_t> p99_us = {};  // nothing if no command was timed
  uint64_t disk_bytes = 0;
  uint64_t memory_bytes = 0;
};

class LoadHistory {
 public:
  static constexpr size_t kSamplesMax = 600;  // Older ones are dropped.

  // Called about once a second. `commands` are counted since the start; `sample` has the time and
  // the sizes. The first call only sets the base.
  void Add(std::span<const CommandTotals> commands, LoadSample sample);

  // The oldest first.
  std::vector<LoadSample> Newest(size_t count) const;

 private:
  struct Sums {
    uint64_t at_ms = 0;
    uint64_t reads = 0;
    uint64_t writes = 0;
    uint64_t errors = 0;
    LatencyCounts times;
  };

  mutable Mutex mutex_;
  std::optional<Sums> last_ GUARDED_BY(mutex_);
  std::deque<LoadSample> samples_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_STATS_LOAD_HISTORY_H_
