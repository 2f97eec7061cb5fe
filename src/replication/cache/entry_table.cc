#include "cache/entry_table.h"

#include <algorithm>
#include <utility>

#include "base/allocated_bytes.h"

namespace kindred {
namespace {

constexpr size_t kHomesMin = 16;
// Behind the last home, for those whose places are taken.
constexpr size_t kMore = 64;

constexpr bool IsFull(size_t size, size_t homes) { return size * 20 > homes * 17; }

}  // namespace

EntryTable::EntryTable() { Grow(); }

size_t EntryTable::Next(uint32_t hash) const {
  const auto is_there = [&](size_t i) { return pointers_[i] != 0 && hashes_[i] >= hash; };
  for (size_t i = HomeOf(hash); i < places(); ++i) {
    if (is_there(i)) return i;
  }
  size_t first = 0;
  while (pointers_[first] == 0) ++first;
  return first;
}

void EntryTable::Insert(uint32_t hash, uintptr_t pointer) {
  if (IsFull(size_ + 1, homes_)) Grow();
  size_t at = HomeOf(hash);
  while (pointers_[at] != 0 && hashes_[at] <= hash) ++at;
  size_t end = at;
  while (pointers_[end] != 0) ++end;
  if (end + 1 == places()) {
    Grow();
    return Insert(hash, pointer);
  }
  const auto shift = [at, end](auto& from) {
    std::move_backward(from.begin() + static_cast<ptrdiff_t>(at),
                       from.begin() + static_cast<ptrdiff_t>(end),
                       from.begin() + static_cast<ptrdiff_t>(end) + 1);
  };
  shift(hashes_);
  shift(pointers_);
  hashes_[at] = hash;
  pointers_[at] = pointer;
  ++size_;
}

void EntryTable::Erase(size_t place) {
  size_t next = place + 1;
  for (; pointers_[next] != 0 && HomeOf(hashes_[next]) < next; ++next) {
    hashes_[next - 1] = hashes_[next];
    pointers_[next - 1] = pointers_[next];
  }
  pointers_[next - 1] = 0;
  --size_;
}

void EntryTable::Grow() {
  // The next size that an allocator has, for both.
  const size_t bytes = std::max(kHomesMin + kMore, places() + 1) * sizeof(uintptr_t);
  homes_ = AllocatedBytes(bytes) / sizeof(uintptr_t) - kMore;
  const std::vector<uint32_t> hashes =
      std::exchange(hashes_, std::vector<uint32_t>(homes_ + kMore));
  const std::vector<uintptr_t> pointers =
      std::exchange(pointers_, std::vector<uintptr_t>(homes_ + kMore));
  size_t free = 0;
  for (size_t i = 0; i < pointers.size(); ++i) {
    if (pointers[i] == 0) continue;
    const size_t at = std::max(free, HomeOf(hashes[i]));
    free = at + 1;
    if (free == places()) {
      hashes_.resize(free + kMore);
      pointers_.resize(free + kMore);
    }
    hashes_[at] = hashes[i];
    pointers_[at] = pointers[i];
  }
}

size_t EntryTable::bytes() const {
  return AllocatedBytes(hashes_.capacity() * sizeof(uint32_t)) +
         AllocatedBytes(pointers_.capacity() * sizeof(uintptr_t));
}

}  // namespace kindred
