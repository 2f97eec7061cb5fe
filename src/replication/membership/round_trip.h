// The round-trip time to a node of another site, measured by heartbeats. Timeouts grow by it.
//
// It is the minimum over about two seconds, so that load is not mistaken for distance. Small
// changes are ignored, because each change replaces the cluster view.
//
// A plain value.
#ifndef KINDRED_MEMBERSHIP_ROUND_TRIP_H_
#define KINDRED_MEMBERSHIP_ROUND_TRIP_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>

namespace kindred {

class RoundTrip {
 public:
  // Shorter ones count as 0, since the constant timeouts cover them. Longer ones count as kMsMax.
  static constexpr uint64_t kMsMin = 5, kMsMax = 200;

  // Whether ms() has changed.
  bool Add(uint64_t sample_ms, uint64_t now_ms) {
    // The late answers that arrive together after a stall count as one.
    if (samples_ms_.empty() || now_ms >= next_sample_ms_) {
      next_sample_ms_ = now_ms + kSampleEveryMs;
      samples_ms_.push_back(kMsMax);
      if (samples_ms_.size() > kSamplesMax) samples_ms_.pop_front();
    }
    samples_ms_.back() = std::min(samples_ms_.back(), sample_ms < kMsMin ? 0 : sample_ms);
    const uint64_t shortest_ms = std::ranges::min(samples_ms_);
    if (std::max(shortest_ms, ms_) - std::min(shortest_ms, ms_) <= 2 + ms_ / 8) return false;
    ms_ = shortest_ms;
    return true;
  }

  uint64_t ms() const { return ms_; }

 private:
  static constexpr size_t kSamplesMax = 8;
  static constexpr uint64_t kSampleEveryMs = 200;

  std::deque<uint64_t> samples_ms_;
  uint64_t next_sample_ms_ = 0;
  uint64_t ms_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_MEMBERSHIP_ROUND_TRIP_H_
