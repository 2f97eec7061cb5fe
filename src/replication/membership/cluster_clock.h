// Clock synchronization: the time that a cluster's nodes share, for expiry and for dots. One wrong
// wall clock can neither expire a lock early nor date a version in the far future.
//
// The time is the median of the members' wall clocks, which heartbeats carry. Each node keeps it as
// an offset from its own steady clock, so it advances during a partition. It never jumps back: if
// the wall clocks are set back, it stays ahead of them. The median is ambiguous if the two middle
// clocks are far apart, or if some clocks are not known yet. The cluster's previous time then
// breaks the tie, and without one the earlier clock wins. A starting node that has met only other
// starting nodes waits briefly for the rest, which may know the time.
//
// A heartbeat measures a peer's clock only to within its round trip, and NTP usually does better.
// So a peer's clock counts as equal to the local one unless the measurement rules that out.
//
// A member's clock is *off* if it is too far from the median. A member *waits* if its stored times
// are so far ahead that others would refuse its dots. In both cases it is treated as suspect, by
// itself too. A new cluster starts at a time for which no member has to wait. If the stored times
// lie between two clocks, either may be wrong. The time then continues from the stored ones, so
// that no key expires early.
//
// Plain state; the caller holds a lock. now_ms is always this node's steady time.
#ifndef KINDRED_MEMBERSHIP_CLUSTER_CLOCK_H_
#define KINDRED_MEMBERSHIP_CLUSTER_CLOCK_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "message/gossip_messages.h"
#include "message/outbox.h"

namespace kindred {

class ClusterClock {
 public:
  enum class State : uint8_t { kRight, kOff, kWaits };

  static constexpr uint64_t kMeetMs = 250;  // so long the others are waited for

  // A clock is off if it is further than `drift_max_ms` from the middle one; others refuse what is
  // named more than `named_max_ms` ahead of the time.
  ClusterClock(uint64_t drift_max_ms, uint64_t named_max_ms);

  // How many nodes the cluster has, with this one; not all of their clocks may be known.
  void set_members(size_t members) { members_ = members; }
  // It is none of them any more. Its machine's clock may go on to count for its replacement.
  void Forget(Peer peer);

  // This node's own: its wall clock, and the latest time that it has named or heard.
  void OnWallClock(uint64_t wall_ms, uint64_t named_ms, uint64_t now_ms);
  // `told` answers a heartbeat of this node; `named_ms` is the teller's, likewise.
  void OnAnswer(Peer from, const Clocks& told, uint64_t named_ms, uint64_t now_ms);
  // What others are told. `asked_ms`: that of the heartbeat that is answered, or now.
  Clocks Tell(uint64_t asked_ms, uint64_t now_ms) const;

  // How far the cluster's time is ahead of now_ms,
  int64_t ahead_ms() const { return time_ms_; }
  // and of the wall clocks: 0 unless they were set back.
  uint64_t set_back_ms() const { return set_back_ms_; }
  // When ahead_ms() falls, the time stands still at this value until it has caught up.
  uint64_t not_before_ms() const { return not_before_ms_; }
  // Whether this node has compared its clock with another's since it has started.
  bool has_compared() const { return has_compared_; }
  // Not yet, but in a moment.
  bool is_meeting() const { return !has_compared_ && !peers_.empty(); }

  // How far a wall clock is from the middle one; of kSelf or of a peer. 0 if it is not known.
  int64_t OffMs(Peer peer) const;
  State StateOf(Peer peer) const;

 private:
  struct Reading {
    int64_t wall_ms = 0;  // its distance from now_ms, if both ways took equally long
    int64_t round_trip_ms = 0;
    int64_t lead_ms = 0;        // how far the node takes the cluster's time to be ahead of that,
    bool has_compared = false;  // if it knows
    uint64_t named_ms = 0;
    uint64_t at_ms = 0;

    int64_t error_ms() const { return round_trip_ms / 2; }
  };
  static bool IsBetter(const Reading& fresh, const Reading& known);
  int64_t WallOf(const Reading& reading) const;
  void Update(uint64_t now_ms);
  std::vector<int64_t> Walls(uint64_t now_ms) const;
  std::vector<int64_t> Times(uint64_t now_ms) const;
  int64_t TrustedWall(std::vector<int64_t> walls, int64_t middle_ms) const;
  int64_t FirstTime(const std::vector<int64_t>& walls, uint64_t now_ms) const;

  int64_t drift_max_ms_, named_max_ms_;
  size_t members_ = 1;
  int64_t wall_ms_ = 0;  // the own one
  uint64_t named_ms_ = 0;
  std::map<Peer, Reading> peers_;  // the best of the latest readings
  int64_t middle_ms_ = 0;
  int64_t time_ms_ = 0;
  uint64_t set_back_ms_ = 0;
  uint64_t not_before_ms_ = 0;
  bool has_compared_ = false;
  uint64_t met_ms_ = 0;      // when it heard of the first other clock
  uint64_t updated_ms_ = 0;  // 0: not yet
};

// "right", "off" or "waits".
std::string_view NameOf(ClusterClock::State state);

}  // namespace kindred

#endif  // KINDRED_MEMBERSHIP_CLUSTER_CLOCK_H_
