#include "system/wall_clock.h"

#include <ctime>

namespace kindred {
namespace {

uint64_t Microseconds(clockid_t clock) {
  timespec now{};
  clock_gettime(clock, &now);
  return static_cast<uint64_t>(now.tv_sec) * 1'000'000 + static_cast<uint64_t>(now.tv_nsec) / 1000;
}

}  // namespace

uint64_t WallClockMs() { return WallClockUs() / 1000; }

uint64_t WallClockUs() { return Microseconds(CLOCK_REALTIME); }

uint64_t SteadyClockUs() { return Microseconds(CLOCK_BOOTTIME); }

uint64_t SteadyTimeMs() {
  static const uint64_t apart_us = WallClockUs() - SteadyClockUs();
  return (apart_us + SteadyClockUs()) / 1000;
}

}  // namespace kindred
