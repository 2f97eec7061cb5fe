// The time that the nodes of a cluster share: keys expire by it and dots are named after it, so
// that one wrong clock ends no lock early and names nothing of the far future.
//
// It is the middle one of the members' wall clocks, as heartbeats tell them. Each node works it out
// for itself, as a distance from its own steady time, which cannot be set; so it goes on when
// nobody can be reached. It never goes back by a step: where the wall clocks were set back it is
// ahead of them from then on, and runs on as before. Of an even number of clocks the middle two may
// be far apart: then what the nodes have taken the time for until now decides between them, and if
// they have just met, the earlier one. So it is with clocks that a node does not know yet, as it
// has just started: they may be anywhere. Where those whom it meets first have just started, too,
// it waits a moment for the others, one of whom may know the time.
//
// A member's clock that is too far from the middle one is *off*. A member may also remember times
// that are so far ahead that others would refuse what it names after them: it *waits* until they
// have come. Either way it stands aside, which it knows itself, too. Where a cluster begins, its
// time is one that no member has to wait for. If the stored times lie between two clocks, either
// may be the wrong one. The time then goes on from what is stored, so that no key expires early.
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
  ClusterClock(uint64_t drift_max_ms, uint64_t named_max_ms)
      : drift_max_ms_(static_cast<int64_t>(drift_max_ms)),
        named_max_ms_(static_cast<int64_t>(named_max_ms)) {}

  // How many nodes the cluster has, with this one; not all of their clocks may be known.
  void set_members(size_t members) { members_ = members; }
  // It is none of them any more. Its machine's clock may go on to count for who has taken its
  // place.
  void Forget(Peer peer) { peers_.erase(peer); }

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
  // Whether this node has compared its clock with another's since it has started.
  bool has_compared() const { return has_compared_; }
  // Not yet, but in a moment.
  bool is_meeting() const { return !has_compared_ && !peers_.empty(); }

  // How far a wall clock is from the middle one; of kSelf or of a peer. 0 if it is not known.
  int64_t OffMs(Peer peer) const;
  State StateOf(Peer peer) const;

 private:
  // Distances from now_ms, but for `named_ms` and `at_ms`.
  struct Reading {
    int64_t wall_ms = 0;
    int64_t time_ms = 0;        // what the node takes the cluster's time for,
    bool has_compared = false;  // if it knows
    int64_t error_ms = 0;       // both may be wrong by this
    uint64_t named_ms = 0;
    uint64_t at_ms = 0;
  };
  static bool IsBetter(const Reading& fresh, const Reading& known);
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
  bool has_compared_ = false;
  uint64_t met_ms_ = 0;      // when it heard of the first other clock
  uint64_t updated_ms_ = 0;  // 0: not yet
};

// "right", "off" or "waits".
std::string_view NameOf(ClusterClock::State state);

}  // namespace kindred

#endif  // KINDRED_MEMBERSHIP_CLUSTER_CLOCK_H_
