#ifndef KINDRED_BASE_DURATION_HISTOGRAM_H_
#define KINDRED_BASE_DURATION_HISTOGRAM_H_

// How many durations fell into each of a few fixed buckets, which are those of /metrics.
//
// A plain value.

#include <array>
#include <cstddef>
#include <cstdint>

namespace kindred {

struct DurationHistogram {
  // The longest duration of each bucket. One more bucket takes all that are longer.
  static constexpr std::array<uint64_t, 15> kBoundsUs = {
      10,     50,     100,    250,     500,     1'000,   2'500,    5'000,
      10'000, 25'000, 50'000, 100'000, 250'000, 500'000, 1'000'000};

  void Add(uint64_t us) {
    size_t bucket = 0;
    while (bucket < kBoundsUs.size() && us > kBoundsUs[bucket]) ++bucket;
    ++counts[bucket];
    sum_us += us;
  }
  // The two times may be readings of different loops, so the end may lie before the beginning.
  void AddSpan(uint64_t begun_us, uint64_t ended_us) {
    Add(ended_us > begun_us ? ended_us - begun_us : 0);
  }
  void Merge(const DurationHistogram& other) {
    for (size_t i = 0; i < counts.size(); ++i) counts[i] += other.counts[i];
    sum_us += other.sum_us;
  }

  std::array<uint64_t, kBoundsUs.size() + 1> counts{};
  uint64_t sum_us = 0;
};

}  // namespace kindred

#endif  // KINDRED_BASE_DURATION_HISTOGRAM_H_
