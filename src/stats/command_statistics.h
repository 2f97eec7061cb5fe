// How often each command was called and how long it took, loop by loop (stats/per_loop.h).
#ifndef KINDRED_STATS_COMMAND_STATISTICS_H_
#define KINDRED_STATS_COMMAND_STATISTICS_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "command/table.h"
#include "stats/latency_histogram.h"
#include "stats/per_loop.h"

namespace kindred {

struct CommandTotals {
  const CommandRow* row = nullptr;
  uint64_t calls = 0;
  uint64_t ns = 0;
  uint64_t rejected = 0;
  uint64_t failed = 0;
  LatencyCounts times;
};

// Of every row, in the order of the table.
struct TableTotals {
  std::vector<CommandTotals> rows;
  void Subtract(const TableTotals& other);
};

// The numbers of one command on one loop: written by that loop, read by any thread.
class CommandCounters {
 public:
  CommandCounters() = default;
  ~CommandCounters() { delete histogram_.load(std::memory_order_relaxed); }
  CommandCounters(const CommandCounters&) = delete;
  CommandCounters& operator=(const CommandCounters&) = delete;

  // `tracked`: its time goes into the histogram, too.
  void AddCall(uint64_t ns, bool failed, bool tracked);
  void AddRejected() { rejected_.Add(1); }
  // Of a script, whose own time has theirs in it.
  void AddUntimed(uint64_t calls, uint64_t failed, uint64_t rejected) {
    calls_.Add(calls);
    failed_.Add(failed);
    rejected_.Add(rejected);
  }
  void AddTo(CommandTotals* totals) const;

 private:
  LoopCounter calls_;
  LoopCounter ns_;
  LoopCounter rejected_;
  LoopCounter failed_;
  std::atomic<LatencyHistogram*> histogram_{nullptr};  // From the first tracked call on.
};

// The commands of one loop.
class LoopCommandStatistics {
 public:
  explicit LoopCommandStatistics(const CommandTable& table);
  CommandCounters& Of(const CommandRow& row);
  void AddTo(TableTotals* totals) const;

 private:
  absl::flat_hash_map<const CommandRow*, std::unique_ptr<CommandCounters>> counters_;  // Constant.
};

// Any thread.
class CommandStatistics {
 public:
  // `table` outlives it.
  explicit CommandStatistics(const CommandTable& table);

  // The numbers of one loop; they live as long as this.
  LoopCommandStatistics& OfLoop(uint32_t loop) { return loops_.OfLoop(loop, table_); }

  // Of every row, in the order of the table.
  std::vector<CommandTotals> totals() const { return loops_.SinceReset().rows; }
  void Reset() { loops_.Reset(); }

 private:
  const CommandTable& table_;
  PerLoop<LoopCommandStatistics, TableTotals> loops_;
};

}  // namespace kindred

#endif  // KINDRED_STATS_COMMAND_STATISTICS_H_
