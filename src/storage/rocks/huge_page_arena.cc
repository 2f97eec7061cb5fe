#include "rocks/huge_page_arena.h"

#include <sys/mman.h>

#include <algorithm>
#include <new>
#include <random>

namespace kindred {
namespace {

constexpr size_t kHugePageBytes = 2u << 20;
// Pages that nobody has touched yet cost nothing.
constexpr size_t kBlockBytes = 4 * kHugePageBytes;

size_t RoundUp(size_t bytes, size_t unit) { return (bytes + unit - 1) / unit * unit; }

}  // namespace

HugePageArena::HugePageArena() {
  AddBlock(kBlockBytes);
  const size_t skipped = std::random_device{}() % kHugePageBytes / kAlignment * kAlignment;
  free_ += skipped;
  free_bytes_ -= skipped;
}

HugePageArena::~HugePageArena() {
  for (char* block : blocks_) ::operator delete (block, std::align_val_t{kHugePageBytes});
}

char* HugePageArena::Allocate(size_t bytes) {
  bytes = RoundUp(bytes, kAlignment);
  if (bytes > free_bytes_) AddBlock(bytes);
  char* const allocated = free_;
  free_ += bytes;
  free_bytes_ -= bytes;
  bytes_.store(bytes_.load(std::memory_order_relaxed) + bytes, std::memory_order_relaxed);
  return allocated;
}

void HugePageArena::AddBlock(size_t bytes_min) {
  free_bytes_ = std::max(kBlockBytes, RoundUp(bytes_min, kHugePageBytes));
  free_ = static_cast<char*>(::operator new (free_bytes_, std::align_val_t{kHugePageBytes}));
  blocks_.push_back(free_);
  // Where the system has none, small ones do.
  madvise(free_, free_bytes_, MADV_HUGEPAGE);
}

}  // namespace kindred
