#include "repair/move_pace.h"

#include <algorithm>

namespace kindred {

void MovePace::OnBegun(std::string_view key, uint64_t now_us) {
  if (!watched_.empty()) return;
  watched_ = key;
  begun_us_ = now_us;
}

void MovePace::OnEnded(std::string_view key, uint64_t now_us) {
  if (key != watched_) return;
  watched_.clear();
  const uint64_t took_us = now_us - std::min(now_us, begun_us_);
  // What a key takes while there are fewest is not their doing: these may be at other nodes,
  // further away.
  quickest_us_ = at_once_ == kMin ? took_us : std::min(quickest_us_, took_us);
  const uint64_t jitter_us = round_trip_ms_ * 1000 / 8;
  const bool is_quick = took_us <= quickest_us_ + kWaitUsMax + jitter_us;
  at_once_ = is_quick ? std::min(kMax, at_once_ + at_once_ / 8) : std::max(kMin, at_once_ / 2);
}

}  // namespace kindred
