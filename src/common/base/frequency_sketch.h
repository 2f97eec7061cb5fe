// Estimates how often each hash has been counted lately: the count-min sketch with ageing of
// TinyLFU (Einziger, Friedman, Manes, 2017). All counters of a hash lie in one word, so a count
// waits for memory once. After each `window` counts, all counters are halved.
//
// A plain value.
#ifndef KINDRED_BASE_FREQUENCY_SKETCH_H_
#define KINDRED_BASE_FREQUENCY_SKETCH_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace kindred {

class FrequencySketch {
 public:
  static constexpr uint64_t kCountMax = 3;

  explicit FrequencySketch(size_t window = 0)
      : words_((window + kCountsPerWord - 1) / kCountsPerWord) {}

  size_t window() const { return words_.size() * kCountsPerWord; }
  size_t bytes() const { return words_.size() * sizeof(uint64_t); }

  // Returns the estimate, this count included. REQUIRES: window() > 0
  uint64_t Count(uint64_t hash) {
    if (++counts_ > window()) Halve();
    uint64_t& word = words_[(hash >> 32) * words_.size() >> 32];
    uint64_t least = kCountMax;
    for (int row = 0; row < kRows; ++row)
      least = std::min(least, word >> ShiftOf(hash, row) & kCountMax);
    if (least == kCountMax) return least;
    for (int row = 0; row < kRows; ++row) {
      if ((word >> ShiftOf(hash, row) & kCountMax) == least)
        word += uint64_t{1} << ShiftOf(hash, row);
    }
    return least + 1;
  }

 private:
  static constexpr int kRows = 4;  // in a word, each with eight counters of two bits
  static constexpr size_t kCountsPerWord = 3;

  static int ShiftOf(uint64_t hash, int row) {
    return 16 * row + 2 * static_cast<int>(hash >> 3 * row & 7);
  }

  void Halve() {
    for (uint64_t& word : words_) word = word >> 1 & 0x5555'5555'5555'5555;
    counts_ = 1;
  }

  std::vector<uint64_t> words_;
  size_t counts_ = 0;  // since the last halving
};

}  // namespace kindred

#endif  // KINDRED_BASE_FREQUENCY_SKETCH_H_
