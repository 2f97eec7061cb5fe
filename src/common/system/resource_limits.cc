#include "system/resource_limits.h"

#include <sched.h>

#include <algorithm>
#include <fstream>
#include <string_view>
#include <thread>
#include <vector>

#include "fmt/format.h"

namespace kindred {
namespace {

struct ControlGroup {
  std::string dir;
  bool is_version_1 = false;
};

// The groups of this process for one controller, and all their ancestors, whose limits hold as
// well. A line of the list is "0::/path", or "4:cpu,cpuacct:/path" in version 1.
std::vector<ControlGroup> ControlGroupsOf(std::string_view controller, const std::string& root) {
  std::vector<ControlGroup> groups;
  std::ifstream list(root + "/proc/self/cgroup");
  for (std::string line; std::getline(list, line);) {
    const size_t names_at = line.find(':') + 1, names_end = line.find(":/");
    if (names_end == std::string::npos || names_end < names_at) continue;
    const std::string names = fmt::format(",{},", line.substr(names_at, names_end - names_at));
    const bool is_version_1 = names.find(fmt::format(",{},", controller)) != std::string::npos;
    if (!is_version_1 && !line.starts_with("0::/")) continue;
    const std::string mount =
        fmt::format("{}/sys/fs/cgroup/{}", root, is_version_1 ? controller : "");
    // In a container the path may be the one outside of it, and its own group is the root.
    for (std::string path = line.substr(names_end + 1); true; path.resize(path.rfind('/'))) {
      groups.push_back({mount + path, is_version_1});
      if (path.empty()) break;
    }
  }
  return groups;
}

uint32_t CoresInAffinity() {
  cpu_set_t allowed;
  // It fails on a machine with more cores than the set holds.
  if (sched_getaffinity(0, sizeof(allowed), &allowed) != 0) {
    return std::thread::hardware_concurrency();
  }
  return static_cast<uint32_t>(CPU_COUNT(&allowed));
}

}  // namespace

uint64_t MemoryLimit(uint64_t machine_bytes, const std::string& root) {
  uint64_t least = machine_bytes;
  for (const ControlGroup& group : ControlGroupsOf("memory", root)) {
    uint64_t bytes = 0;  // also for "max"
    std::ifstream(group.dir + (group.is_version_1 ? "/memory.limit_in_bytes" : "/memory.max")) >>
        bytes;
    if (bytes > 0) least = std::min(least, bytes);
  }
  return least;
}

uint32_t CoreLimit(uint32_t cores, const std::string& root) {
  int64_t least = cores;
  for (const ControlGroup& group : ControlGroupsOf("cpu", root)) {
    int64_t quota_us = 0, period_us = 0;  // no quota is "max", or -1 in version 1
    if (group.is_version_1) {
      std::ifstream(group.dir + "/cpu.cfs_quota_us") >> quota_us;
      std::ifstream(group.dir + "/cpu.cfs_period_us") >> period_us;
    } else {
      std::ifstream(group.dir + "/cpu.max") >> quota_us >> period_us;
    }
    if (quota_us > 0 && period_us > 0) least = std::min(least, (quota_us - 1) / period_us + 1);
  }
  return static_cast<uint32_t>(least);
}

uint32_t UsableCores() { return CoreLimit(std::max(1u, CoresInAffinity())); }

uint32_t DefaultThreads(uint32_t cores, uint64_t memory_limit_bytes) {
  constexpr uint64_t kBytesPerThread = 128u << 20;
  return static_cast<uint32_t>(
      std::clamp<uint64_t>(memory_limit_bytes / kBytesPerThread, 1, cores));
}

}  // namespace kindred
