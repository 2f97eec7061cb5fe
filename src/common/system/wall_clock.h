#ifndef KINDRED_SYSTEM_WALL_CLOCK_H_
#define KINDRED_SYSTEM_WALL_CLOCK_H_

// The machine's clocks. What is to happen after a while, and heartbeats, go by the steady ones,
// which nobody can set; the wall clock may jump, and is what people and clients are told.
//
// Threads: any.

#include <cstdint>

namespace kindred {

// Since 1970, as the machine has it at this moment.
uint64_t WallClockMs();
uint64_t WallClockUs();

// Since the machine's start; it goes on while the machine sleeps.
uint64_t SteadyClockUs();

// The same, but it was the wall clock's time when this process first asked. The core's now_ms.
uint64_t SteadyTimeMs();
// What that was when SteadyClockUs returned `steady_us`.
uint64_t SteadyTimeMsAt(uint64_t steady_us);

// How far the wall clock is ahead of SteadyTimeMs: exactly 0 until it is set. Subtracting one
// reading from the other would also count the time between them.
int64_t WallClockOffsetMs();

}  // namespace kindred

#endif  // KINDRED_SYSTEM_WALL_CLOCK_H_
