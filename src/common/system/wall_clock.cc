#include "system/wall_clock.h"

#include <cmath>
#include <ctime>

namespace kindred {
namespace {

uint64_t Microseconds(clockid_t clock) {
  timespec now{};
  clock_gettime(clock, &now);
  return static_cast<uint64_t>(now.tv_sec) * 1'000'000 + static_cast<uint64_t>(now.tv_nsec) / 1000;
}

// The wall clock minus the steady one. A thread can be preempted between two readings, so the
// fastest of a few attempts counts.
uint64_t MeasureBootTimeUs() {
  constexpr int kAttempts = 4;
  uint64_t boot_us = 0, fastest_us = UINT64_MAX;
  for (int i = 0; i < kAttempts; ++i) {
    const uint64_t before_us = SteadyClockUs();
    const uint64_t wall_us = WallClockUs();
    const uint64_t took_us = SteadyClockUs() - before_us;
    if (took_us >= fastest_us) continue;
    fastest_us = took_us;
    boot_us = wall_us - before_us - took_us / 2;
  }
  return boot_us;
}

uint64_t FirstBootTimeUs() {
  static const uint64_t boot_us = MeasureBootTimeUs();
  return boot_us;
}

}  // namespace

uint64_t WallClockMs() { return WallClockUs() / 1000; }

uint64_t WallClockUs() { return Microseconds(CLOCK_REALTIME); }

uint64_t SteadyClockUs() { return Microseconds(CLOCK_BOOTTIME); }

uint64_t SteadyTimeMs() { return SteadyTimeMsAt(SteadyClockUs()); }

uint64_t SteadyTimeMsAt(uint64_t steady_us) { return (FirstBootTimeUs() + steady_us) / 1000; }

int64_t WallClockOffsetMs() {
  const auto offset_us = static_cast<int64_t>(MeasureBootTimeUs() - FirstBootTimeUs());
  return std::llround(static_cast<double>(offset_us) / 1000);
}

}  // namespace kindred
