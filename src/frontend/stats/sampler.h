#ifndef KINDRED_STATS_SAMPLER_H_
#define KINDRED_STATS_SAMPLER_H_

// Which of many things are looked at: all of them while there are up to kPerSecond, and the fewer
// the faster they come, so that looking takes next to no time however many there are. One of
// kGapMax is always taken: after a rush it is soon noticed that fewer come.
//
// How many are passed over is drawn each time: clients repeat themselves, and of every tenth one
// might always be the same. One owner.

#include <algorithm>
#include <cstdint>

#include "base/random.h"

namespace kindred {

class Sampler {
 public:
  static constexpr uint64_t kPerSecond = 1000;
  static constexpr uint64_t kGapMax = 128;

  explicit Sampler(uint64_t seed) : random_(seed) {}

  // One more of them has come: whether it is taken. Then Took follows.
  bool Takes() { return --left_ == 0; }
  // For how many the one that was taken stands.
  uint64_t Took(uint64_t now_ms) {
    const uint64_t gap = gap_;
    if (++taken_ == kPerSecond || now_ms - begun_ms_ >= 1000) Adapt(now_ms);
    left_ = 1 + random_.Below(2 * gap_ - 1);  // gap_ on average
    return gap;
  }

 private:
  void Adapt(uint64_t now_ms) {
    const uint64_t ms = std::max<uint64_t>(now_ms - begun_ms_, 1);
    gap_ = std::clamp<uint64_t>(taken_ * gap_ * 1000 / ms / kPerSecond, 1, kGapMax);
    taken_ = 0;
    begun_ms_ = now_ms;
  }

  uint64_t left_ = 1;   // until the next is taken
  uint64_t gap_ = 1;    // of so many one is taken
  uint64_t taken_ = 0;  // since
  uint64_t begun_ms_ = 0;
  Random random_;
};

}  // namespace kindred

#endif  // KINDRED_STATS_SAMPLER_H_
