// The index of a cache: an open-addressing hash table of pointers, at 14 to 18 bytes each. A hash
// is stored beside each pointer, so growing touches no entry, and a lookup rarely touches a wrong
// one.
//
// It uses linear probing, and keeps the pointers sorted by hash. Their order depends on nothing
// else, so an iteration can resume after insertions and removals.
//
// A plain value; it owns nothing.
#ifndef KINDRED_CACHE_ENTRY_TABLE_H_
#define KINDRED_CACHE_ENTRY_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <limits>
#include <vector>

#include "base/prefetch.h"

namespace kindred {

class EntryTable {
 public:
  static constexpr size_t kNone = std::numeric_limits<size_t>::max();

  EntryTable();

  size_t size() const { return size_; }
  // What is at a place below this; 0: nothing. Places are good until Insert or Erase.
  size_t places() const { return pointers_.size(); }
  uintptr_t At(size_t place) const { return pointers_[place]; }
  uint32_t HashAt(size_t place) const { return hashes_[place]; }
  // Another pointer to an entry of the same hash.
  void Replace(size_t place, uintptr_t pointer) { pointers_[place] = pointer; }

  // The place of the one with this hash for which `is` holds; kNone if there is none.
  template <typename Is>
  size_t Find(uint32_t hash, const Is& is) const {
    for (size_t i = HomeOf(hash); pointers_[i] != 0 && hashes_[i] <= hash; ++i) {
      if (hashes_[i] == hash && is(pointers_[i])) return i;
    }
    return kNone;
  }
  void Fetch(uint32_t hash) const {
    Prefetch(&hashes_[HomeOf(hash)]);
    Prefetch(&pointers_[HomeOf(hash)]);
  }
  // The first one whose hash is not below this; behind the last one comes the first. REQUIRES:
  // there is one.
  size_t Next(uint32_t hash) const;

  void Insert(uint32_t hash, uintptr_t pointer);  // not 0
  void Erase(size_t place);

  size_t bytes() const;

 private:
  size_t HomeOf(uint32_t hash) const { return uint64_t{hash} * homes_ >> 32; }
  void Grow();

  size_t homes_ = 0;
  size_t size_ = 0;
  // Invariant: behind the homes there are some places more, and the last one is empty.
  std::vector<uint32_t> hashes_;
  std::vector<uintptr_t> pointers_;
};

}  // namespace kindred

#endif  // KINDRED_CACHE_ENTRY_TABLE_H_
