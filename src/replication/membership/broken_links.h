// Finds partial partitions: links that are down, or very slow, between two nodes that a third one
// reaches. See docs/internals/failures.md, "Partial partitions".
//
//   A                          B                          C
//   |--- slow: C ------------->|                          |
//   |                          |<------ heartbeats ------>|
//   |<-- bridged: A to C ------|--- bridged: A to C ----->|
//
// Each node reports the members that it reaches slowly or not at all. A node that reaches both ends
// much faster *bridges* the link. It says so only when it has heard the far end well after the
// report, so a node that has just died is never taken for one behind a broken link. Nodes repeat
// what their peers bridge. Where any two nodes are linked directly or through a third, all of them
// therefore know the same broken links, and choose the same primaries (request/cluster_view.h).
//
// No third node bridges the links of a member that can only dial, or only be dialed, or that is
// slow for everybody. So a node *announces* its own link, as if it bridged it, in two cases: the
// link is *one-way*, which means that the member's heartbeats keep arriving while it answers none;
// or it is too slow for requests, while the links to a majority are quick.
//
// Nodes also disagree for a moment about a member that is new to them, since each dials and
// measures it by itself, and about one whose clock was set, since each learns that by its own
// heartbeat. Such a member gets a *grace* of a few heartbeats, in which no link to it is found
// broken.
//
// Only liveness depends on this. Guarded writes are safe whichever node acts as the primary.
//
// Plain state; its owner carries the reports. Nodes are named by NumberOfNode.
#ifndef KINDRED_MEMBERSHIP_BROKEN_LINKS_H_
#define KINDRED_MEMBERSHIP_BROKEN_LINKS_H_

#include <cstdint>
#include <deque>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "base/rule.h"
#include "message/gossip_messages.h"

namespace kindred {

class BrokenLinks {
 public:
  // Another member, as this node's own links to it show it.
  struct Neighbor {
    uint64_t node = 0;
    bool responds = false;
    uint64_t heard_ms = 0;
    bool refuses_writes = false;
    bool stands_aside = false;  // for its clock; then it does not respond
    bool is_in_other_site = false;
  };

  // Round trips up to this are never reported.
  static constexpr uint64_t kSlowMs = 50;
  // The way through a third node has to be so many times faster, so that the usual distances
  // between data centres do not count.
  static constexpr uint64_t kFasterBy = 4;
  // Reported for a member that does not respond.
  static constexpr uint64_t kUnreachableMs = UINT32_MAX;

  BrokenLinks(uint64_t self, uint64_t heartbeat_ms, uint64_t suspect_after_ms, Rule gives_grace,
              Rule announces = true);

  // A heartbeat that was sent at `asked_ms` is answered.
  void OnRoundTrip(uint64_t node, uint64_t asked_ms, uint64_t now_ms);
  // A heartbeat has come on a link that the node has dialed. `is_first`: on that link.
  void OnHeartbeat(uint64_t node, bool is_first, uint64_t now_ms);
  void OnReport(uint64_t node, LinkReport report, uint64_t now_ms);
  // Works out all that follows. `neighbors`: all other members, sorted by node.
  void Update(std::span<const Neighbor> neighbors, uint64_t now_ms);

  // As it is now, which may be better than reported. REQUIRES: it is a neighbor.
  uint64_t round_trip_ms(uint64_t node) const;
  // For the peers.
  const LinkReport& report() const { return report_; }
  // All that are known; sorted.
  const std::vector<BrokenLink>& links() const { return links_; }
  // For each node to which this one's own link is broken, a neighbor that bridges it.
  const std::map<uint64_t, uint64_t>& relays() const { return relays_; }

 private:
  struct Member {
    Neighbor neighbor;
    std::deque<uint64_t> round_trips_ms;  // the last few,
    uint64_t asked_ms = 0;                // and when the last of them began
    uint64_t answered_ms = 0;             // and ended
    uint64_t round_trip_ms = 0;           // as it is reported,
    uint64_t measured_ms = 0;             // and when it was last that long
    uint64_t hold_ms = 0;                 // so long a broken link has to be well again
    uint64_t healed_ms = 0;               // when its last hold ended; 0: none has
    uint64_t grace_end_ms = 0;
    // Its unbroken run of heartbeats since its last answer.
    uint64_t first_heartbeat_ms = 0;
    uint64_t last_heartbeat_ms = 0;
    bool is_announced = false;
    uint64_t announced_until_ms = 0;
    LinkReport report;
    uint64_t reported_ms = 0;
  };

  void TakeNeighbors(std::span<const Neighbor> neighbors, uint64_t now_ms);
  static uint64_t RoundTripOf(const Member& member);
  static uint64_t WorstRoundTripOf(const Member& member);
  void Measure(Member& member, uint64_t now_ms);
  bool IsOneWay(const Member& member, uint64_t now_ms) const;
  bool IsTooSlow(const Member& member) const;
  void Announce(uint64_t now_ms);
  uint64_t RoundTripFrom(const Member& member, bool worst) const;
  void FindBridged(uint64_t now_ms);
  void Gather(uint64_t now_ms);
  void FindUnbridged();
  void NoteBroken(Member& member, uint64_t now_ms) const;

  const uint64_t self_;
  const uint64_t heartbeat_ms_;
  const uint64_t suspect_after_ms_;
  const Rule gives_grace_;
  const Rule announces_;
  std::map<uint64_t, Member> members_;
  // Links that this node could bridge, by their ends, and since when.
  std::map<std::pair<uint64_t, uint64_t>, uint64_t> candidates_;
  LinkReport report_;
  std::vector<BrokenLink> links_;
  std::map<uint64_t, uint64_t> relays_;
};

}  // namespace kindred

#endif  // KINDRED_MEMBERSHIP_BROKEN_LINKS_H_
