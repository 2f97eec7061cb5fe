// The messages of failure detection: heartbeats, gossip (membership/gossip.h), and reports of
// partial partitions (membership/broken_links.h). Plain values; message/message.h has the
// conventions.
#ifndef KINDRED_MESSAGE_GOSSIP_MESSAGES_H_
#define KINDRED_MESSAGE_GOSSIP_MESSAGES_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <vector>

#include "message/message.h"
#include "message/record_messages.h"
#include "message/sync_state.h"

namespace kindred {

// Which version of the roster (membership/roster.h) somebody has: the larger one is the later.
struct RosterVersion {
  uint64_t time = 0;    // 0: the first, which every node begins with
  uint64_t digest = 0;  // of the text, as two nodes may have named the same time
  auto operator<=>(const RosterVersion&) const = default;
};

// What a node tells of its clocks (membership/cluster_clock.h).
struct Clocks {
  uint64_t asked_ms = 0;  // by the asker's steady time, which the answer repeats
  uint64_t wall_ms = 0;   // the teller's wall clock
  uint64_t time_ms = 0;   // what it takes the cluster's time for; 0: it has not compared its clock
  bool operator==(const Clocks&) const = default;
};

// Both sides of a link tell the same.
template <bool kIsAnswer>
struct BasicHeartbeat {
  uint64_t id = 0;
  uint64_t epoch = 0;
  uint64_t clock = 0;
  Decided decided;
  std::vector<uint64_t> flushed;        // watermark of each database
  std::optional<RosterVersion> roster;  // of a member that has more than the first
  uint64_t addresses = 0;               // Topology::AddressDigest
  Clocks clocks = {};
  bool refuses_writes = false;  // because of the sender's disk
  uint64_t parts_from_ms = 0;   // it keeps no part of an earlier transaction (state/decisions.h)
  SyncState sync_state = {};    // extension of version 31, on the links of loop 0
};
using Heartbeat = BasicHeartbeat<false>;
using HeartbeatSeen = BasicHeartbeat<true>;

// Which digest of a node: the later one is right.
struct NodeVersion {
  uint64_t node = 0;        // NumberOfNode(its id)
  uint64_t generation = 0;  // when its process started, by its hybrid clock
  uint64_t heartbeat = 0;   // how often it has told of itself since

  bool IsLaterThan(const NodeVersion& other) const {
    return generation != other.generation ? generation > other.generation
                                          : heartbeat > other.heartbeat;
  }
  bool operator==(const NodeVersion&) const = default;
};
// What a node tells of itself.
struct NodeDigest {
  NodeVersion version;
  uint64_t epoch = 0;
  uint64_t keys = 0;             // of the vnodes whose primary it is
  uint64_t oldest_hint_ms = 0;   // when it took that, by the cluster's time; 0: it has none
  uint64_t oldest_floor_ms = 0;  // since when it has kept what is dead; 0: nothing holds that back
  bool refuses_writes = false;
  bool is_filling = false;  // it does not count yet

  bool operator==(const NodeDigest&) const = default;
};
struct GossipAsk {
  std::vector<NodeVersion> known;  // to the asker
};
// The answer to it, and what is said to that.
struct GossipTell {
  std::vector<NodeDigest> news;   // that the other has not
  std::vector<uint64_t> missing;  // nodes of which it has later ones
};

// What a primary tells with its traffic.
struct DecidedNews {
  Decided decided;
};

// The link that `from` dials to `to` is down, or far slower than the way through a third node.
// Nodes are named by NumberOfNode.
struct BrokenLink {
  uint64_t from = 0;
  uint64_t to = 0;
  bool refuses_writes = false;  // `to` does, which `from` cannot hear itself

  auto operator<=>(const BrokenLink&) const = default;
};

// What a node knows of links. It replaces the node's last report.
struct LinkReport {
  struct SlowPeer {
    uint64_t node = 0;
    uint64_t round_trip_ms = 0;

    bool operator==(const SlowPeer&) const = default;
  };
  std::vector<SlowPeer> slow;       // members that the sender reaches slowly, or not at all
  std::vector<BrokenLink> bridged;  // the sender reaches both ends, or is `from`
  std::vector<BrokenLink> heard;    // its peers do

  bool empty() const { return slow.empty() && bridged.empty() && heard.empty(); }
  bool operator==(const LinkReport&) const = default;
};

// All members speak at least this version of the peer protocol (membership/peer_versions.h). It
// goes with the answer to a heartbeat.
struct ClusterVersion {
  uint8_t version = 0;
  uint8_t finalized_format = 0;  // extension of version 31; 0: no upgrade was finalized
};

// Follows a heartbeat whose `refuses_writes` is for the disk, and not for a start or a shutdown.
struct DiskTrouble {};

KINDRED_MESSAGE_TYPE(DiskTrouble, 101);
KINDRED_MESSAGE_TYPE(Heartbeat, 16);
KINDRED_MESSAGE_TYPE(HeartbeatSeen, 17);
KINDRED_MESSAGE_TYPE(DecidedNews, 18);
KINDRED_MESSAGE_TYPE(GossipAsk, 54);
KINDRED_MESSAGE_TYPE(GossipTell, 55);
KINDRED_MESSAGE_TYPE(LinkReport, 58);
KINDRED_MESSAGE_TYPE(ClusterVersion, 73);

}  // namespace kindred

#endif  // KINDRED_MESSAGE_GOSSIP_MESSAGES_H_
