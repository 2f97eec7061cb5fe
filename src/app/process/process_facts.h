#ifndef KINDRED_PROCESS_PROCESS_FACTS_H_
#define KINDRED_PROCESS_PROCESS_FACTS_H_

// What the system tells about this process: memory and processor time for INFO, and limits; and
// what it is asked for when the process starts. Takes some microseconds. Any thread.

#include <cstdint>
#include <string>

#include "config/host.h"

namespace kindred {

// All but disk_bytes, which the store knows.
ProcessFacts MeasureProcess();

// "Linux 6.1.0 x86_64"
std::string SystemName();
std::string ExecutablePath();

// As many open files as the system allows. Returns how many that are.
uint64_t RaiseOpenFilesLimit();

// Threads that wake wait for the one that runs to end its turn, instead of interrupting it. Where
// clients share the processors with the server, each then sends all that it has before a loop
// begins to read: with less than half of the switches between them, a GET costs an eighth less.
// Threads inherit it, so once, before there are others. A policy that the process was started with
// stays (chrt(1), CPUSchedulingPolicy= of systemd). Source: sched(7), SCHED_BATCH.
void LetOthersEndTheirTurn();

}  // namespace kindred

#endif  // KINDRED_PROCESS_PROCESS_FACTS_H_
