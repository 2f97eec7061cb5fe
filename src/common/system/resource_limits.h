// How much of the machine this process may use: its CPU affinity, and the limits of its control
// groups, which a container or a systemd unit sets. Source: cgroups(7), both versions.
//
// Any thread. Reads small files. `root` is put before their paths, for tests.
#ifndef KINDRED_SYSTEM_RESOURCE_LIMITS_H_
#define KINDRED_SYSTEM_RESOURCE_LIMITS_H_

#include <cstdint>
#include <string>

namespace kindred {

// `machine_bytes`, or less where a control group says so.
uint64_t MemoryLimit(uint64_t machine_bytes, const std::string& root = {});

// `cores`, or fewer where a control group has a CPU quota, which is rounded up to whole cores.
uint32_t CoreLimit(uint32_t cores, const std::string& root = {});

// The cores that the calling thread may run on, within that limit. At least 1.
uint32_t UsableCores();

// One event loop for each core, but few enough that their buffers are a small part of the memory.
uint32_t DefaultThreads(uint32_t cores, uint64_t memory_limit_bytes);

}  // namespace kindred

#endif  // KINDRED_SYSTEM_RESOURCE_LIMITS_H_
