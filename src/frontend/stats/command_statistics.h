// How often each command was called and how long it took, loop by loop (stats/per_loop.h).
#ifndef KINDRED_STATS_COMMAND_STATISTICS_H_
#define KINDRED_STATS_COMMAND_STATISTICS_H_

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "command/table.h"
#include "stats/latency_histogram.h"
#include "stats/per_loop.h"

namespace kindred {

// kError is the client's fault, such as WRONGTYPE. kUnavailable is the server's, such as NOQUORUM.
enum class CommandOutcome : uint8_t { kOk, kError, kUnavailable };
inline constexpr size_t kCommandOutcomes = 3;

// `error` without its "-".
CommandOutcome OutcomeOfError(std::string_view error);

struct CommandTotals {
  const CommandRow* row = nullptr;
  uint64_t calls = 0;
  uint64_t ns = 0;
  uint64_t rejected = 0;
  uint64_t failed = 0;
  std::array<uint64_t, kCommandOutcomes> outcomes{};  // Of calls and rejected ones together.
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
  void AddCall(uint64_t ns, CommandOutcome outcome, bool tracked);
  void AddRejected(std::string_view error) {
    rejected_.Add(1);
    CounterOf(OutcomeOfError(error)).Add(1);
  }
  // Of a script, whose own time has theirs in it.
  void AddUntimed(uint64_t calls, uint64_t failed, uint64_t rejected) {
    calls_.Add(calls);
    failed_.Add(failed);
    rejected_.Add(rejected);
    CounterOf(CommandOutcome::kOk).Add(calls - std::min(calls, failed));
    CounterOf(CommandOutcome::kError).Add(failed + rejected);
  }
  void AddTo(CommandTotals* totals) const;
  uint64_t succeeded() const { return outcomes_[static_cast<size_t>(CommandOutcome::kOk)].value(); }

 private:
  LoopCounter& CounterOf(CommandOutcome outcome) { return outcomes_[static_cast<size_t>(outcome)]; }

  LoopCounter calls_;
  LoopCounter ns_;
  LoopCounter rejected_;
  LoopCounter failed_;
  // Not derived from the others: a difference of counters that are read one after the other can
  // fall, which Prometheus takes for a restart.
  std::array<LoopCounter, kCommandOutcomes> outcomes_;
  std::atomic<LatencyHistogram*> histogram_{nullptr};  // From the first tracked call on.
};

// The commands of one loop.
class LoopCommandStatistics {
 public:
  explicit LoopCommandStatistics(const CommandTable& table);
  CommandCounters& Of(const CommandRow& row);
  void AddTo(TableTotals* totals) const;
  uint64_t CountWrites() const;

 private:
  std::vector<const CommandCounters*> writes_;                                         // Constant.
  absl::flat_hash_map<const CommandRow*, std::unique_ptr<CommandCounters>> counters_;  // Constant.
};

// Any thread.
class CommandStatistics {
 public:
  // `table` outlives it.
  explicit CommandStatistics(const CommandTable& table);

  // The numbers of one loop; they live as long as this.
  LoopCommandStatistics& OfLoop(uint32_t loop);

  // Of every row, in the order of the table.
  std::vector<CommandTotals> totals() const;
  std::vector<CommandTotals> totals_since_start() const;
  // The write commands that have succeeded since the start.
  uint64_t CountWrites() const;
  void Reset();

 private:
  const CommandTable& table_;
  PerLoop<LoopCommandStatistics, TableTotals> loops_;
};

}  // namespace kindred

#endif  // KINDRED_STATS_COMMAND_STATISTICS_H_
