#ifndef KINDRED_SYSTEM_WALL_CLOCK_H_
#define KINDRED_SYSTEM_WALL_CLOCK_H_

// The machine's clocks. What is to happen after a while, and heartbeats, go by the steady ones,
// which nobody can set; the wall clock may jump, and is what people and clients are told.
//
// Threads: any. A loop reads them once a turn.

#include <cstdint>

namespace kindred {

// Since 1970, as the machine has it at this moment.
uint64_t WallClockMs();
uint64_t WallClockUs();

// Since the machine's start; it goes on while the machine sleeps.
uint64_t SteadyClockUs();

// The same, but it was the wall clock's time when this process first asked. The core's now_ms.
uint64_t SteadyTimeMs();

}  // namespace kindred

#endif  // KINDRED_SYSTEM_WALL_CLOCK_H_
