#include "process/allocator.h"

#include <jemalloc/jemalloc.h>
#include <malloc.h>
#include <sys/mman.h>
#include <sys/prctl.h>

#include <array>
#include <atomic>
#include <cstdlib>
#include <fstream>
#include <string_view>

#include "base/check.h"
#include "fmt/format.h"

#pragma weak mallctl
#pragma weak malloc_stats_print

// Those of a sanitizer.
extern "C" {
size_t __sanitizer_get_current_allocated_bytes() __attribute__((weak));
size_t __sanitizer_get_heap_size() __attribute__((weak));
}

// jemalloc reads it when the process starts; MALLOC_CONF in the environment comes on top. From the
// threshold on things are in the arena for large ones. Its own notes lie in huge pages, too.
const char* malloc_conf = "narenas:1,oversize_threshold:131072,thp:always,metadata_thp:always";

namespace kindred {
namespace {

constexpr uintptr_t kHugePageBytes = 2u << 20;
// Free memory of this size in one piece goes back to the system at once. jemalloc's own rule is the
// threshold above, by which each step on the way of a large value would wait for new pages.
constexpr size_t kReturnedAtOnceBytes = 64u << 20;

constexpr uint64_t kBurstBytesMin = 8u << 20;
// Longer than jemalloc takes to return what was freed, which is 10 s.
constexpr int kSecondsAfterBurst = 15;

// Above 0, the hook returns all that it is offered. Global, as jemalloc gives a hook no context.
std::atomic<int> seconds_after_burst_left = 0;

bool HasJemalloc() { return mallctl != nullptr; }

template <typename Value>
bool Get(const char* name, Value* value) {
  size_t size = sizeof(*value);
  return mallctl(name, value, &size, nullptr, 0) == 0;
}

template <typename Value>
bool Set(const char* name, Value value) {
  return mallctl(name, nullptr, nullptr, &value, sizeof(value)) == 0;
}

uint64_t Number(const char* name) {
  size_t number = 0;
  return Get(name, &number) ? number : 0;
}

// "jemalloc-5.3.0", from "5.3.0-0-g54eaed1d8b56b1aa528be3bdd1877e59c56fa90c"
std::string AllocatorName() {
  const char* version = "";
  Get("version", &version);
  const std::string text = version;
  return "jemalloc-" + text.substr(0, text.find('-'));
}

// jemalloc's hook for "return this to the system". True: not all of it was, and it may be used as
// it is.
bool ReturnHugePages(extent_hooks_t*, void* address, size_t, size_t offset, size_t length,
                     unsigned) {
  const uintptr_t begin = reinterpret_cast<uintptr_t>(address) + offset;
  const AddressRange free{begin, begin + length};
  const bool returns_all = seconds_after_burst_left.load(std::memory_order_relaxed) > 0;
  const AddressRange part = returns_all ? free : PartToReturn(free);
  if (part.begin == part.end) return true;
  void* const from = reinterpret_cast<void*>(part.begin);
  return madvise(from, part.end - part.begin, MADV_DONTNEED) != 0 || part != free;
}

// Whether this is a thread of jemalloc, which only returns what has been free for long.
bool IsPurgingThread() {
  thread_local const bool is_purging = [] {
    std::array<char, 16> name{};
    return prctl(PR_GET_NAME, name.data()) == 0 &&
           std::string_view(name.data()) == "jemalloc_bg_thd";
  }();
  return is_purging;
}

// jemalloc's hook for "may these neighbours become one". False: they may, as none is ever unmapped.
// The usual hook of jemalloc 5.3.0 first sets up a thread that has only freed so far. That
// allocates, and so waits for a lock that the thread holds. RocksDB starts such threads.
//
// In a purging thread both are free, and no other thread can take them before this returns. Other
// threads also merge to enlarge a block that is in use.
bool AllowMerge(extent_hooks_t*, void* lower, size_t lower_bytes, void*, size_t upper_bytes, bool,
                unsigned) {
  if (!IsPurgingThread()) return false;
  const auto begin = reinterpret_cast<uintptr_t>(lower);
  const uintptr_t joint = begin + lower_bytes;
  const AddressRange page = PageFreedByMerge({begin, joint}, {joint, joint + upper_bytes});
  if (page.begin != page.end)
    madvise(reinterpret_cast<void*>(page.begin), page.end - page.begin, MADV_DONTNEED);
  return false;
}

// Whether the heap asks for huge pages, and the system has any: both can be switched off.
bool HasHugePages() {
  std::string system;
  std::getline(std::ifstream("/sys/kernel/mm/transparent_hugepage/enabled"), system);
  const char* heap = "";
  Get("opt.thp", &heap);
  return heap == std::string_view("always") && !system.empty() && !system.ends_with("[never]");
}

// jemalloc's usual hooks, but for the two above.
extent_hooks_t HooksForHugePages() {
  extent_hooks_t* usual = nullptr;
  CHECK(Get("arena.0.extent_hooks", &usual));
  extent_hooks_t hooks = *usual;
  hooks.merge = AllowMerge;
  hooks.purge_forced = ReturnHugePages;
  // Other ways to do the same; jemalloc tries them all.
  hooks.purge_lazy = nullptr;
  hooks.decommit = nullptr;
  hooks.dalloc = nullptr;
  return hooks;
}

// Each second. `arenas` are those for small things.
void LookForBurst(unsigned arenas) {
  Set("epoch", uint64_t{1});
  const auto bytes_of = [arenas](std::string_view pages) {
    uint64_t sum = 0;
    for (unsigned i = 0; i < arenas; ++i)
      sum += Number(fmt::format("stats.arenas.{}.{}", i, pages).c_str());
    return sum * Number("arenas.page");
  };
  if (IsAfterBurst(bytes_of("pdirty"), bytes_of("pactive"))) {
    seconds_after_burst_left = kSecondsAfterBurst;
  } else if (seconds_after_burst_left > 0) {
    --seconds_after_burst_left;
  }
}

// What is freed there is kept for some seconds, as in the other arenas.
void SetUpArenaOfLarge() {
  void* large = std::malloc(Number("opt.oversize_threshold"));  // which makes it
  unsigned index = 0;
  size_t size = sizeof(index);
  const bool is_known = mallctl("arenas.lookup", &index, &size, &large, sizeof(large)) == 0;
  std::free(large);
  ssize_t decay_ms = 0;
  if (!is_known || !Get("opt.dirty_decay_ms", &decay_ms)) return;
  Set(fmt::format("arena.{}.dirty_decay_ms", index).c_str(), decay_ms);
}

}  // namespace

AddressRange PartToReturn(AddressRange free) {
  constexpr uintptr_t kHalf = kHugePageBytes / 2;
  // The nearest ends of pages, where the range has less than half of the page beyond.
  const uintptr_t begin = free.begin % kHugePageBytes > kHalf
                              ? free.begin - free.begin % kHugePageBytes + kHugePageBytes
                              : free.begin;
  const uintptr_t end =
      free.end % kHugePageBytes < kHalf ? free.end - free.end % kHugePageBytes : free.end;
  if (end < begin + kHalf) return {};
  return {begin, end};
}

AddressRange PageFreedByMerge(AddressRange lower, AddressRange upper) {
  const uintptr_t begin = lower.end - lower.end % kHugePageBytes;
  const uintptr_t end = begin + kHugePageBytes;
  if (begin == lower.end || begin < lower.begin || end > upper.end) return {};
  return {begin, end};
}

bool IsAfterBurst(uint64_t free_bytes, uint64_t used_bytes) {
  return free_bytes >= kBurstBytesMin && free_bytes > used_bytes;
}

void ReleaseMemoryInBackground() {
  if (!HasJemalloc()) return;
  // jemalloc by itself looks at what is to be released only when its arena is used again: what a
  // burst has taken would stay while the threads that freed it are idle.
  Set("background_thread", true);
  SetUpArenaOfLarge();
}

// MALLOC_CONF may ask for more arenas. One begins with a huge page of its own when its first thread
// comes, so those that nobody uses are left alone.
void KeepHugePagesWhole() {
  if (!HasJemalloc()) return;
  static const bool has_huge_pages = HasHugePages();
  static extent_hooks_t hooks = HooksForHugePages();
  unsigned arenas = 0;
  Get("opt.narenas", &arenas);
  if (has_huge_pages) LookForBurst(arenas);
  for (unsigned i = 0; i <= arenas; ++i) {  // that for large things is behind the others
    const std::string arena = fmt::format("arena.{}.", i);
    bool used = false;
    extent_hooks_t* now = nullptr;
    if (!Get((arena + "initialized").c_str(), &used) || !used) continue;
    Set((arena + "oversize_threshold").c_str(), kReturnedAtOnceBytes);
    if (has_huge_pages && Get((arena + "extent_hooks").c_str(), &now) && now != &hooks) {
      Set((arena + "extent_hooks").c_str(), &hooks);
    }
  }
}

void MeasureAllocator(ProcessFacts* facts) {
  if (HasJemalloc()) {
    Set("epoch", uint64_t{1});  // The figures are those of the last time that it was raised.
    facts->used_memory_bytes = Number("stats.allocated");
    facts->active_bytes = Number("stats.active");
    facts->resident_bytes = Number("stats.resident");
    facts->allocator = AllocatorName();
  } else if (__sanitizer_get_current_allocated_bytes != nullptr) {
    facts->used_memory_bytes = __sanitizer_get_current_allocated_bytes();
    facts->active_bytes = facts->resident_bytes = __sanitizer_get_heap_size();
    facts->allocator = "sanitizer";
  } else {
    const struct mallinfo2 info = mallinfo2();
    facts->used_memory_bytes = info.uordblks + info.hblkhd;
    facts->active_bytes = facts->resident_bytes = info.arena + info.hblkhd;
    facts->allocator = "libc";
  }
}

std::string AllocatorReport() {
  if (!HasJemalloc()) return "Stats not supported for the current allocator";
  std::string report;
  malloc_stats_print(
      [](void* context, const char* text) { *static_cast<std::string*>(context) += text; }, &report,
      nullptr);
  return report;
}

void ReleaseMemory() {
  if (HasJemalloc()) {
    mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0);  // 4096 stands for all of them.
  } else {
    malloc_trim(0);
  }
}

}  // namespace kindred
