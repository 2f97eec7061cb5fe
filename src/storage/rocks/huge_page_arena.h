#ifndef KINDRED_ROCKS_HUGE_PAGE_ARENA_H_
#define KINDRED_ROCKS_HUGE_PAGE_ARENA_H_

// Memory for what grows to tens of megabytes, is used all over, and goes at once. The system is
// asked for it in pages of 2 MiB, where it has any: 512 times fewer pages to fault in, to find in
// the processor's tables, and for the kernel to look through. (RocksDB's own arena takes small
// pages, or those that the operator has set aside before.)
//
// A new one takes the system 0.1 ms, but 3 ms in a virtual machine whose host has to find the
// memory first. Replicas write the same, and must not meet that in the same moment: so each arena
// begins at a place of its own within its first page.
//
// Threads: one allocates; bytes() from any.

#include <atomic>
#include <cstddef>
#include <vector>

namespace kindred {

class HugePageArena {
 public:
  static constexpr size_t kAlignment = 8;

  HugePageArena();
  HugePageArena(const HugePageArena&) = delete;
  HugePageArena& operator=(const HugePageArena&) = delete;
  ~HugePageArena();

  // Aligned to kAlignment, and there as long as the arena.
  char* Allocate(size_t bytes);
  // What was allocated.
  size_t bytes() const { return bytes_.load(std::memory_order_relaxed); }

 private:
  void AddBlock(size_t bytes_min);

  std::vector<char*> blocks_;
  char* free_ = nullptr;  // the rest of the newest block
  size_t free_bytes_ = 0;
  std::atomic<size_t> bytes_{0};
};

}  // namespace kindred

#endif  // KINDRED_ROCKS_HUGE_PAGE_ARENA_H_
