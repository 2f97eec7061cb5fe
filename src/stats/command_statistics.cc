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

void TableTotals::Subtract(const TableTotals& other) {
  for (size_t i = 0; i < rows.size(); ++i) {
    rows[i].calls -= other.rows[i].calls;
    rows[i].ns -= other.rows[i].ns;
    rows[i].rejected -= other.rows[i].rejected;
    rows[i].failed -= other.rows[i].failed;
    rows[i].times.Subtract(other.rows[i].times);
  }
}

void CommandCounters::AddTo(CommandTotals* totals) const {
  totals->calls += calls_.value();
  totals->ns += ns_.value();
  totals->rejected += rejected_.value();
  totals->failed += failed_.value();
  const LatencyHistogram* histogram = histogram_.load(std::memory_order_acquire);
  if (histogram != nullptr) totals->times.Add(*histogram);
}

void CommandCounters::AddCall(uint64_t ns, bool failed, bool tracked) {
  calls_.Add(1);
  ns_.Add(ns);
  if (failed) failed_.Add(1);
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
    counters_.emplace(row, std::make_unique<CommandCounters>());
  }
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

}  // namespace kindred
