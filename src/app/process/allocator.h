#ifndef KINDRED_PROCESS_ALLOCATOR_H_
#define KINDRED_PROCESS_ALLOCATOR_H_

// The heap: jemalloc, where the executable is linked with it. Under a sanitizer, which brings an
// allocator of its own, and in most tests it is not there; then these functions do what they can.
//
// The heap asks the system for pages of 2 MiB, and keeps them whole. To find out which memory is in
// use, kernels clear the marks of its pages now and then. The next use of each page sets its mark
// again, and that costs: most of all in a virtual machine, and 512 times as often in small pages.
// But by itself jemalloc breaks huge ones, as it returns to the system whatever was not used for
// 10 s, be it 4 KiB. Here what is less than half a page stays, for whoever needs memory next.
// jemalloc never offers such a piece again, so its page goes back when the last piece joins it.
//
// After a burst, such as of thousands of connections, nobody needs it next, and its pieces lie
// between those of what lives on. So while more is free than in use, every piece goes back.
//
// All threads share one arena. Memory passes between the caches, and so between loops, workers and
// RocksDB's threads. With an arena each, what one has freed would be of no use to the next.
//
// Things of 128 KiB and more have an arena of their own, with the same rule. Among the others, a
// few small things that live on would keep the pages of a burst of replies: the kernel makes a huge
// page whole again as long as anything is left in it.
//
// Three nodes at 32,000 SET/s, after a full load: a p99 of 7 ms, and 16 by jemalloc's own rule. To
// return whole pages only is no better, and leaves more behind.
// jemalloc's arenas for huge pages (hpa) left half of the heap in small ones (2026-12-18). The
// price is that a new node takes 62 MiB, not 31.

#include <cstdint>
#include <string>

#include "config/host.h"

namespace kindred {

// From now on what is freed goes back to the system after some seconds, also when nothing else
// happens. Once, before there are other threads.
void ReleaseMemoryInBackground();

// Sets the rule above for the threads that there are, if there are huge pages at all. Each second,
// as others come. One thread.
void KeepHugePagesWhole();

// Fills in the allocator's name and what it says of its memory.
void MeasureAllocator(ProcessFacts* facts);

// What of the free addresses from `begin` to `end` goes back to the system: of each huge page half
// or more, or nothing. Empty if begin == end.
struct AddressRange {
  uintptr_t begin = 0;
  uintptr_t end = 0;
  bool operator==(const AddressRange&) const = default;
};
AddressRange PartToReturn(AddressRange free);
// The huge page that two free neighbours cover together and neither does alone, or nothing.
AddressRange PageFreedByMerge(AddressRange lower, AddressRange upper);

// Whether so much has been freed lately that the small pieces go back, too.
bool IsAfterBurst(uint64_t free_bytes, uint64_t used_bytes);

// What the allocator tells about itself, in many lines.
std::string AllocatorReport();

// Gives what it keeps for later back to the system, by the same rule.
void ReleaseMemory();

}  // namespace kindred

#endif  // KINDRED_PROCESS_ALLOCATOR_H_
