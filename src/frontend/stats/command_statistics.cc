#include "stats/command_statistics.h"

#include "base/check.h"

namespace kindred {
namespace {

TableTotals NoCallsOf(const CommandTable& table) {
  TableTotals totals;
  for (const CommandRow* row : table.rows()) totals.rows.emplace_back().row = row;
  return totals;
}

}  // namespace

CommandOutcome OutcomeOfError(std::string_view error) {
  constexpr std::string_view kServersFault[] = {"NOQUORUM", "TRYAGAIN", "MISCONF",     "NOREPLICAS",
                                                "OOM",      "BUSY",     "CLUSTERDOWN", "LOADING"};
  const std::string_view code = error.substr(0, error.find(' '));
  return std::ranges::count(kServersFault, code) > 0 ? CommandOutcome::kUnavailable
                                                     : CommandOutcome::kError;
}

void TableTotals::Subtract(const TableTotals& other) {
  for (size_t i = 0; i < rows.size(); ++i) {
    rows[i].calls -= other.rows[i].calls;
    rows[i].ns -= other.rows[i].ns;
    rows[i].rejected -= other.rows[i].rejected;
    rows[i].failed -= other.rows[i].failed;
    for (size_t k = 0; k < kCommandOutcomes; ++k) rows[i].outcomes[k] -= other.rows[i].outcomes[k];
    rows[i].times.Subtract(other.rows[i].times);
  }
}

void CommandCounters::AddTo(CommandTotals* totals) const {
  totals->calls += calls_.value();
  totals->ns += ns_.value();
  totals->rejected += rejected_.value();
  totals->failed += failed_.value();
  for (size_t i = 0; i < kCommandOutcomes; ++i) totals->outcomes[i] += outcomes_[i].value();
  const LatencyHistogram* histogram = histogram_.load(std::memory_order_acquire);
  if (histogram != nullptr) totals->times.Add(*histogram);
}

void CommandCounters::AddCall(uint64_t ns, CommandOutcome outcome, bool tracked) {
  calls_.Add(1);
  ns_.Add(ns);
  CounterOf(outcome).Add(1);
  if (outcome != CommandOutcome::kOk) failed_.Add(1);
  if (!tracked) return;
  LatencyHistogram* histogram = histogram_.load(std::memory_order_relaxed);
  if (histogram == nullptr) {
    histogram = new LatencyHistogram();
    histogram_.store(histogram, std::memory_order_release);
  }
  histogram->Add(ns);
}

LoopCommandStatistics::LoopCommandStatistics(const CommandTable& table) {
  for (const CommandRow* row : table.rows()) {
    const auto added = counters_.emplace(row, std::make_unique<CommandCounters>()).first;
    if ((row->flags & kFlagWrite) != 0) writes_.push_back(added->second.get());
  }
}

uint64_t LoopCommandStatistics::CountWrites() const {
  uint64_t writes = 0;
  for (const CommandCounters* each : writes_) writes += each->succeeded();
  return writes;
}

CommandCounters& LoopCommandStatistics::Of(const CommandRow& row) {
  const auto found = counters_.find(&row);
  CHECK(found != counters_.end());
  return *found->second;
}

void LoopCommandStatistics::AddTo(TableTotals* totals) const {
  for (CommandTotals& each : totals->rows) counters_.at(each.row)->AddTo(&each);
}

CommandStatistics::CommandStatistics(const CommandTable& table)
    : table_(table), loops_(NoCallsOf(table)) {}

LoopCommandStatistics& CommandStatistics::OfLoop(uint32_t loop) {
  return loops_.OfLoop(loop, table_);
}

std::vector<CommandTotals> CommandStatistics::totals() const { return loops_.SinceReset().rows; }

std::vector<CommandTotals> CommandStatistics::totals_since_start() const {
  return loops_.SinceStart().rows;
}

uint64_t CommandStatistics::CountWrites() const {
  uint64_t writes = 0;
  loops_.ForEach([&](const LoopCommandStatistics& loop) { writes += loop.CountWrites(); });
  return writes;
}

void CommandStatistics::Reset() { loops_.Reset(); }

}  // namespace kindred
