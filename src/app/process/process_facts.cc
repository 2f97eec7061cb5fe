#include "process/process_facts.h"

#include <sched.h>
#include <sys/resource.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <fstream>

#include "fmt/format.h"
#include "process/allocator.h"
#include "system/resource_limits.h"

namespace kindred {
namespace {

double Seconds(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

}  // namespace

ProcessFacts MeasureProcess() {
  ProcessFacts facts;
  MeasureAllocator(&facts);
  const auto page_bytes = static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  uint64_t all_pages = 0;
  uint64_t resident_pages = 0;
  std::ifstream("/proc/self/statm") >> all_pages >> resident_pages;
  facts.rss_bytes = resident_pages * page_bytes;
  facts.system_memory_bytes = static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES)) * page_bytes;
  static const uint64_t memory_limit_bytes = MemoryLimit(facts.system_memory_bytes);
  facts.memory_limit_bytes = memory_limit_bytes;
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  facts.cpu_system_s = Seconds(usage.ru_stime);
  facts.cpu_user_s = Seconds(usage.ru_utime);
  getrusage(RUSAGE_THREAD, &usage);
  facts.cpu_system_main_s = Seconds(usage.ru_stime);
  facts.cpu_user_main_s = Seconds(usage.ru_utime);
  return facts;
}

std::string SystemName() {
  utsname name{};
  uname(&name);
  return fmt::format("{} {} {}", name.sysname, name.release, name.machine);
}

std::string ExecutablePath() {
  char path[4096];
  const ssize_t size = readlink("/proc/self/exe", path, sizeof(path));
  return size > 0 ? std::string(path, static_cast<size_t>(size)) : std::string();
}

uint64_t RaiseOpenFilesLimit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return 0;
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
  getrlimit(RLIMIT_NOFILE, &limit);
  return limit.rlim_cur;
}

void LetOthersEndTheirTurn() {
  const sched_param no_priority{};
  if (sched_getscheduler(0) == SCHED_OTHER) sched_setscheduler(0, SCHED_BATCH, &no_priority);
}

}  // namespace kindred
