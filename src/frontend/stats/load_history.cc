#include "stats/load_history.h"

#include <algorithm>
#include <utility>

namespace kindred {

void LoadHistory::Add(std::span<const CommandTotals> commands, LoadSample sample) {
  Sums sums;
  sums.at_ms = sample.at_ms;
  for (const CommandTotals& command : commands) {
    const uint32_t flags = command.row->flags;
    const bool reads = (flags & kFlagReadonly) != 0;
    if (!reads && (flags & kFlagWrite) == 0 && command.row->kind != RowKind::kScript) continue;
    (reads ? sums.reads : sums.writes) += command.calls;
    sums.errors += command.failed + command.rejected;
    if ((flags & kFlagBlocking) == 0) sums.times.Add(command.times);
  }
  std::lock_guard lock(mutex_);
  const std::optional<Sums> before = std::exchange(last_, sums);
  if (!before.has_value() || sums.at_ms <= before->at_ms) return;
  const uint64_t span_ms = sums.at_ms - before->at_ms;
  const auto per_s = [span_ms](uint64_t count) { return (count * 1000 + span_ms / 2) / span_ms; };
  sample.reads_per_s = per_s(sums.reads - before->reads);
  sample.writes_per_s = per_s(sums.writes - before->writes);
  sample.errors_per_s = per_s(sums.errors - before->errors);
  sums.times.Subtract(before->times);
  if (sums.times.total() > 0) sample.p99_us = sums.times.PercentileNs(99) / 1000;
  if (samples_.size() == kSamplesMax) samples_.pop_front();
  samples_.push_back(sample);
}

std::vector<LoadSample> LoadHistory::Newest(size_t count) const {
  std::lock_guard lock(mutex_);
  return {samples_.end() - static_cast<ptrdiff_t>(std::min(count, samples_.size())),
          samples_.end()};
}

}  // namespace kindred
