// A Bloom filter over hashes of keys, with all bits of a key in one line of the processor's cache
// (Putze, Sanders, Singler: "Cache-, Hash- and Space-Efficient Bloom Filters", 2007). At its
// capacity about one absent key in eighty passes.
//
// Threads: any.
#ifndef KINDRED_DISK_BLOOM_FILTER_H_
#define KINDRED_DISK_BLOOM_FILTER_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/prefetch.h"

namespace kindred {

class BloomFilter {
 public:
  static constexpr size_t kBitsOfKey = 10;

  explicit BloomFilter(size_t capacity)
      : capacity_(capacity), lines_(1 + capacity * kBitsOfKey / (64 * kWords)) {}

  void Fetch(uint64_t hash) const { Prefetch(&lines_[PlaceOf(hash)]); }

  void Add(uint64_t hash) {
    if (MayHave(hash)) return;
    Line& line = lines_[PlaceOf(hash)];
    for (size_t i = 0; i < kWords; ++i)
      line.words[i].fetch_or(BitOf(hash, i), std::memory_order_relaxed);
    keys_.fetch_add(1, std::memory_order_relaxed);
  }

  bool MayHave(uint64_t hash) const {
    const Line& line = lines_[PlaceOf(hash)];
    for (size_t i = 0; i < kWords; ++i) {
      if ((line.words[i].load(std::memory_order_relaxed) & BitOf(hash, i)) == 0) return false;
    }
    return true;
  }

  size_t keys() const { return keys_.load(std::memory_order_relaxed); }  // about
  bool is_full() const { return keys() > capacity_; }

 private:
  static constexpr size_t kWords = 8;
  struct alignas(64) Line {
    std::array<std::atomic<uint64_t>, kWords> words{};
  };

  size_t PlaceOf(uint64_t hash) const { return (hash >> 32) * lines_.size() >> 32; }
  static uint64_t BitOf(uint64_t hash, size_t word) {
    return uint64_t{1} << (hash * 0x9e3779b97f4a7c15 >> (16 + 6 * word) & 63);
  }

  const size_t capacity_;
  std::vector<Line> lines_;
  std::atomic<size_t> keys_{0};
};

}  // namespace kindred

#endif  // KINDRED_DISK_BLOOM_FILTER_H_
