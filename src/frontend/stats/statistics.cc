#include "stats/statistics.h"

namespace kindred {

void Totals::Subtract(const Totals& other) {
  for (size_t i = 0; i < kCounters; ++i) numbers_[i] -= other.numbers_[i];
}

void LoopStatistics::AddTo(Totals* totals) const {
  for (size_t i = 0; i < kCounters; ++i) (*totals)[static_cast<Counter>(i)] += numbers_[i].value();
}

void Statistics::OnSecond(uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  Totals sum = loops_.SinceStart();
  if (before_ms_ != 0 && now_ms > before_ms_) {
    double seconds = static_cast<double>(now_ms - before_ms_) / 1000.0;
    auto rate = [&](Counter counter) {
      return static_cast<double>(sum[counter] - before_[counter]) / seconds;
    };
    rates_ = {rate(Counter::kCommands), rate(Counter::kInputBytes), rate(Counter::kOutputBytes)};
  }
  before_ = sum;
  before_ms_ = now_ms;
}

Statistics::Rates Statistics::rates() const {
  std::lock_guard lock(mutex_);
  return rates_;
}

LoopStatistics& Statistics::OfLoop(uint32_t loop) { return loops_.OfLoop(loop); }

Totals Statistics::total() const { return loops_.SinceReset(); }

void Statistics::Reset() { loops_.Reset(); }

}  // namespace kindred
