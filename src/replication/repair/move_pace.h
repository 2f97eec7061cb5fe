// How many keys a node takes over at a time while data moves: as many as the others answer quickly.
// What clients want waits there behind all of them. So one key is watched, and while such a one
// takes longer than the quickest has there are fewer, as with the window of TCP Vegas.
//
// A plain value. Times are microseconds of a steady clock.
#ifndef KINDRED_REPAIR_MOVE_PACE_H_
#define KINDRED_REPAIR_MOVE_PACE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace kindred {

// So many times as much is kept in flight to another site, so that a repair or a move is not bound
// by the round trip.
constexpr size_t WindowFactor(uint64_t round_trip_ms) {
  return std::min<size_t>(1 + round_trip_ms / 5, 8);
}

class MovePace {
 public:
  static constexpr size_t kMin = 8, kMax = 256;
  // Beyond the quickest. Six nodes on two cores: with 1200 twice as many keys move, and the p99 of
  // clients is up to 2.7 times what it was (2026-12-25).
  static constexpr uint64_t kWaitUsMax = 700;

  size_t at_once() const { return at_once_ * WindowFactor(round_trip_ms_); }
  void set_round_trip_ms(uint64_t ms) { round_trip_ms_ = ms; }  // to the farthest site
  void OnBegun(std::string_view key, uint64_t now_us);
  void OnEnded(std::string_view key, uint64_t now_us);

 private:
  size_t at_once_ = kMin;
  std::string watched_;  // empty: none is
  uint64_t begun_us_ = 0;
  uint64_t round_trip_ms_ = 0;
  uint64_t quickest_us_ = UINT64_MAX;
};

}  // namespace kindred

#endif  // KINDRED_REPAIR_MOVE_PACE_H_
