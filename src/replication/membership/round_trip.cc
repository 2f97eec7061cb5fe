#include "membership/round_trip.h"

namespace kindred {

bool RoundTrip::Add(uint64_t sample_ms, uint64_t now_ms) {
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

}  // namespace kindred
