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
  bool Add(uint64_t sample_ms, uint64_t now_ms);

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
