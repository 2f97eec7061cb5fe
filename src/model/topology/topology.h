#ifndef KINDRED_TOPOLOGY_TOPOLOGY_H_
#define KINDRED_TOPOLOGY_TOPOLOGY_H_

// The topology: which nodes there are and which of them hold which vnode. A value that never
// changes after it is made, by a planner (topology/planner.h) or by Decode, so any thread may read
// it; a new one has a larger epoch, but for the nodes' addresses: each node tells its own, and the
// later one of two holds. Nodes are named by their index in nodes(), which holds for one epoch
// only: what outlives an epoch names them by id.
//
//   topology := [u8(10) origin]                  if it has one
//               [u8(9) bytes(primary zone)]      if there is one
//               [u8(8) databases]                if some are swapped (topology/database_map.h)
//               u8(version) varint(epoch) varint(replicas wanted) varint(vnodes)
//               [varint(dealt epoch)] [bytes(colocation)]
//               [bytes(other colocation) u8(1: it has held)] [varint(replicas)] varint(nodes)
//               nodes*node vnodes*(replicas*u16(index)) [vnodes*(next replicas*u16(index))]
//   node     := bytes(id) bytes(host) u16(port) u16(cluster port) u16(peer port) u16(http port)
//               bytes(zone) varint(weight) [u16(tls port) u16(tls cluster port) [varint(address
//               ms) [u8(1: is filling, 2: is leaving)]]]
//   origin   := varint(replicas wanted) bytes(primary zone) varint(members)
//               members*(bytes(id) bytes(zone) varint(weight)) bytes(seats)
//
// where the replicas of a vnode are as many as wanted, or all nodes if there are fewer. Version 7
// is written while patterns of keys change, and has no next replicas; version 6 while data moves,
// and has no other patterns; version 5 has neither, version 4 no patterns of keys,
// version 3 knows of no replaced nodes, version 2 has no times of addresses, and version 1 no ports
// of TLS, either. The lowest one that has room for what there is is written.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "topology/colocation.h"
#include "topology/database_map.h"
#include "topology/slot.h"

namespace kindred {

inline constexpr size_t kNodesMax = 1000;
inline constexpr uint32_t kWeightMax = 1'000'000;
inline constexpr uint32_t kReplicasMax = 7;      // of a key
inline constexpr uint16_t kNoNode = UINT16_MAX;  // behind the replicas of a vnode in a recovery

struct NodeInfo {
  std::string id;  // 40 hex digits
  std::string host;
  uint16_t port = 0;  // 0: no plain face but by TLS, as for the next
  uint16_t cluster_port = 0;
  uint16_t peer_port = 0;
  uint16_t http_port = 0;
  uint16_t tls_port = 0;  // 0: none, as for the next
  uint16_t tls_cluster_port = 0;
  std::string zone;     // empty: none told; all such nodes count as one zone
  uint32_t weight = 1;  // 1..kWeightMax
  // When the node has come to this host and these ports, by its own clock; 0: it began there.
  uint64_t address_ms = 0;
  // It has taken the place of a node whose disk was lost, and has not got back yet all that it is
  // to hold: its word does not count. It says itself when that is over, and it never begins again.
  bool is_filling = false;
  // It hands over what it holds, and is no member any more when that is done.
  bool is_leaving = false;

  bool operator==(const NodeInfo&) const = default;
};

// Other patterns are to hold than those that do, or those that do have come in their place.
struct ColocationChange {
  Colocation other;
  bool has_held = false;  // the latter

  bool operator==(const ColocationChange&) const = default;
};

// The cluster as it was when the present move began. Its members vote on the next topology, and can
// cancel the move. A move has none if some node was too old for that.
struct MoveOrigin {
  struct Member {
    std::string id;
    std::string zone;
    uint32_t weight = 1;

    bool operator==(const Member&) const = default;
  };
  uint32_t replicas_wanted = 0;
  std::string primary_zone;
  std::vector<Member> members;  // sorted by id
  // By vnode, in a forced recovery (topology/recovery_plan.h); else empty.
  std::vector<uint8_t> seats;

  bool operator==(const MoveOrigin&) const = default;
};

// Whether two are told the same host and ports.
bool HasSameAddress(const NodeInfo& a, const NodeInfo& b);

class Topology {
 public:
  // The empty topology, of a node that has not joined anything: epoch 0, no nodes, one vnode.
  Topology() = default;

  // `replicas` has those of each vnode in turn, in preference order.
  // REQUIRES: nodes sorted by id, each id once; vnode_count in 1..kSlots; for each vnode as many
  // replicas as replicas_wanted and nodes allow, all different.
  // `dealt_epoch`: see below; 0: this one. `next`: while data moves, what `replicas` will be. Data
  // does not move while the patterns of keys change.
  Topology(uint64_t epoch, uint32_t replicas_wanted, uint32_t vnode_count,
           std::vector<NodeInfo> nodes, std::vector<uint16_t> replicas, uint64_t dealt_epoch = 0,
           Colocation colocation = {}, std::vector<uint16_t> next = {},
           std::optional<ColocationChange> colocation_change = {}, DatabaseMap databases = {},
           std::string primary_zone = {}, std::optional<MoveOrigin> origin = {});

  uint64_t epoch() const { return epoch_; }
  // When the vnodes were last dealt anew. Requests name this epoch. Later ones, such as that of a
  // SWAPDB, have changed no quorum, so what is on its way goes on.
  uint64_t dealt_epoch() const { return dealt_epoch_; }
  // The N asked for; a vnode has fewer replicas while there are fewer nodes.
  uint32_t replicas_wanted() const { return replicas_wanted_; }
  uint32_t replicas_per_vnode() const {
    return static_cast<uint32_t>(replicas_.size()) / vnode_count_;
  }
  uint32_t vnode_count() const { return vnode_count_; }

  // Sorted by id.
  const std::vector<NodeInfo>& nodes() const { return nodes_; }
  std::optional<size_t> IndexOf(std::string_view id) const;

  // Which keys share a slot. All that a request does goes by one topology, or its keys would be
  // looked for at two places.
  const Colocation& colocation() const { return colocation_; }
  uint16_t SlotOf(std::string_view key) const { return colocation_.SlotOf(key); }
  // While that changes, keys are *displaced* which the other patterns have in another slot. Nobody
  // writes them (cluster/members_colocation.cc).
  const std::optional<ColocationChange>& colocation_change() const { return colocation_change_; }
  bool Displaces(std::string_view key) const {
    return colocation_change_.has_value() &&
           !colocation_.PlacesAlike(colocation_change_->other, key);
  }

  const DatabaseMap& databases() const { return databases_; }

  // The nodes name at least two zones.
  bool HasSites() const;
  // The zone whose replicas come first in every vnode; empty: none.
  const std::string& primary_zone() const { return primary_zone_; }

  // Vnodes are runs of neighbouring slots, as equally long as can be.
  uint32_t VnodeOf(uint16_t slot) const { return slot * vnode_count_ / kSlots; }
  // The first and the last slot, both included.
  std::pair<uint16_t, uint16_t> SlotsOf(uint32_t vnode) const;

  // Indexes into nodes(), in preference order. The view lives as long as the topology.
  std::span<const uint16_t> ReplicasOf(uint32_t vnode) const;
  // Data is on its way to other replicas. Until all of it is there what is written goes to those
  // that the vnode has and to those that it will have, and each majority counts in both sets.
  bool is_moving() const { return !next_.empty(); }
  // Those that it will have; the same if nothing moves.
  std::span<const uint16_t> NextReplicasOf(uint32_t vnode) const;

  const std::optional<MoveOrigin>& origin() const { return origin_; }
  // The move is a forced recovery. Then vnodes differ in the number of their replicas, and
  // replicas_per_vnode() is only a bound.
  bool is_recovering() const { return origin_.has_value() && !origin_->seats.empty(); }
  // Of how many its quorums are counted: its replicas, and in a recovery some that are lost.
  uint32_t SeatsOf(uint32_t vnode) const {
    return is_recovering() ? origin_->seats[vnode] : replicas_per_vnode();
  }

  // All nodes: the replicas, then the others in the order in which they appear among the replicas
  // of the following vnodes.
  std::vector<uint16_t> PreferenceList(uint32_t vnode) const;

  // The same for topologies in which the nodes have told the same of themselves: their addresses,
  // and whether they are being filled; 0 if no node has ever moved, and none is.
  uint64_t AddressDigest() const;

  std::string Encode() const;
  static absl::StatusOr<Topology> Decode(std::string_view bytes);

  bool operator==(const Topology&) const = default;

 private:
  bool Valid() const;
  bool HasValidOrigin() const;
  bool AreSeated() const;
  bool AreDealt(const std::vector<uint16_t>& replicas, size_t per_vnode) const;

  uint64_t epoch_ = 0;
  uint64_t dealt_epoch_ = 0;
  uint32_t replicas_wanted_ = 0;
  uint32_t vnode_count_ = 1;
  std::vector<NodeInfo> nodes_;
  std::vector<uint16_t> replicas_;  // replicas_per_vnode() of each vnode
  std::vector<uint16_t> next_;      // likewise
  Colocation colocation_;
  std::optional<ColocationChange> colocation_change_;
  DatabaseMap databases_;
  std::string primary_zone_;
  std::optional<MoveOrigin> origin_;
};

// For a move that begins with this topology.
MoveOrigin OriginOf(const Topology& topology);

}  // namespace kindred

#endif  // KINDRED_TOPOLOGY_TOPOLOGY_H_
