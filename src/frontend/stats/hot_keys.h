#ifndef KINDRED_STATS_HOT_KEYS_H_
#define KINDRED_STATS_HOT_KEYS_H_

// Which keys this node's clients name most, for KINDRED HOT and INFO. Each loop looks at a sample
// of the commands of its clients and has a table of its own; whoever asks adds them up. A command
// counts where a client sent it, so that the nodes of a cluster together count each one once.

#include <cstdint>
#include <memory>
#include <vector>

#include "base/mutex.h"
#include "command/row.h"
#include "stats/hot_table.h"
#include "stats/sampler.h"

namespace kindred {

class LoopHotKeys {
 public:
  explicit LoopHotKeys(uint32_t loop);

  // The loop's own: a command runs, and is to be added.
  bool Takes() { return sampler_.Takes(); }
  void Add(const CommandRow& row, Args args, uint8_t db, const Topology& topology, uint64_t now_ms);

  // Any thread. In no order.
  std::vector<HotKey> Keys(uint64_t now_ms);

 private:
  Sampler sampler_;  // The loop's own, like the next.
  size_t turn_ = 0;  // With which of many keys to begin.
  Mutex mutex_;
  HotTable table_ GUARDED_BY(mutex_);
};

// Any thread; one lock, which the loops do not take to count.
class HotKeys {
 public:
  // That of one loop; it lives as long as this.
  LoopHotKeys& OfLoop(uint32_t loop);

  // The hottest first, without those of which next to nothing is left. `now_ms` is of the clock by
  // which they were added.
  std::vector<HotKey> Hottest(size_t count, uint64_t now_ms);

 private:
  Mutex mutex_;
  std::vector<std::unique_ptr<LoopHotKeys>> loops_ GUARDED_BY(mutex_);  // Null: not asked for yet.
};

}  // namespace kindred

#endif  // KINDRED_STATS_HOT_KEYS_H_
