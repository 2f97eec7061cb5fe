#include "request/cluster_view.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <tuple>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "base/check.h"
#include "membership/gossip.h"
#include "replica/stored_entries.h"
#include "store/keys.h"
#include "topology/slot.h"
#include "topology/vacancy.h"

namespace kindred {
namespace {

// The first node of Topology::PreferenceList that fits. The whole list takes a walk over all vnodes
// while a node holds none, and a view may need this for each vnode.
std::optional<uint16_t> FirstPreferred(const Topology& topology, uint32_t vnode,
                                       absl::FunctionRef<bool(uint16_t)> fits) {
  std::vector<uint16_t> fitting;
  for (size_t node = 0; node < topology.nodes().size(); ++node) {
    if (fits(static_cast<uint16_t>(node))) fitting.push_back(static_cast<uint16_t>(node));
  }
  if (fitting.empty()) return {};
  for (uint32_t step = 0; fitting.size() > 1 && step < topology.vnode_count(); ++step) {
    for (uint16_t node : topology.ReplicasOf((vnode + step) % topology.vnode_count())) {
      if (std::ranges::binary_search(fitting, node)) return node;
    }
  }
  return fitting.front();
}

}  // namespace

ClusterView::ClusterView(std::shared_ptr<const Topology> topology,
                         const std::function<Peer(const NodeInfo&)>& peer_of,
                         std::vector<PeerState> states, uint64_t version, bool paused,
                         uint8_t peer_version, std::vector<Cut> cuts, bool is_replaced,
                         uint8_t data_format)
    : topology_(std::move(topology)),
      addresses_(topology_->AddressDigest()),
      states_(std::move(states)),
      cuts_(std::move(cuts)),
      version_(version),
      peer_version_(peer_version),
      data_format_(data_format),
      paused_(paused) {
  for (const NodeInfo& node : topology_->nodes()) {
    members_.push_back(peer_of(node));
    if (members_.back() == kSelf) has_left_ = is_replaced && node.is_leaving;
    if (!node.is_filling) continue;
    const size_t peer = members_.back();
    filling_.resize(std::max(filling_.size(), peer + 1));
    filling_[peer] = true;
    if (IsVacancy(node) && peer < states_.size()) states_[peer].gone = true;
  }
  TakeCuts();
  are_all_alive_ = std::ranges::all_of(members_, [this](Peer peer) { return alive(peer); });
  TakeSites();
  for (uint32_t number = 0; number < topology_->vnode_count(); ++number) {
    Vnode& vnode = vnodes_.emplace_back();
    const auto nodes = topology_->ReplicasOf(number);
    PeerList replicas, next;
    for (uint16_t node : nodes) replicas.push_back(members_[node]);
    if (topology_->is_moving()) {
      for (uint16_t node : topology_->NextReplicasOf(number)) next.push_back(members_[node]);
    }
    vnode.replicas =
        ReplicaSet(dealt_epoch(), replicas, FillingOf(replicas), next, topology_->SeatsOf(number));
    for (Peer peer : replicas) {
      if (sync_state(peer).torn != 0) vnode.replicas.SetTorn(peer);
    }
    replicas_ = std::max(replicas_, vnode.replicas.n());
    if (nodes.empty()) continue;
    has_single_copies_ = has_single_copies_ && vnode.replicas.size() == 1;
    has_to_fill_ = has_to_fill_ || HasToFill(number);
    vnode.primary = FindPrimary(number, vnode.replicas);
    vnode.asked = OrderToAsk(number);
    vnode.vouchers = FindVouchers(vnode);
    if (has_sites_) local_.push_back(ReplicasInSiteOf(kSelf, number));
  }
}

// They may be from before a change of the members, or of this node's own links.
void ClusterView::TakeCuts() {
  for (const PeerState& state : states_) responding_.push_back(state.alive);
  std::erase_if(cuts_, [this](const Cut& cut) { return !IsMember(cut.from) || !IsMember(cut.to); });
  for (Cut& cut : cuts_) {
    if (!responds(cut.relay) || !IsMember(cut.relay)) cut.relay = kSelf;
    if (cut.relay != kSelf) states_[cut.to].alive = false;
  }
}

void ClusterView::TakeSites() {
  has_sites_ = topology_->HasSites();
  if (has_sites_) zones_.resize(std::ranges::max(members_) + size_t{1});
  for (size_t i = 0; has_sites_ && i < members_.size(); ++i)
    zones_[members_[i]] = topology_->nodes()[i].zone;
  for (size_t peer = 0; peer < states_.size(); ++peer) {
    if (!IsInOtherSite(static_cast<Peer>(peer))) states_[peer].round_trip_ms = 0;
    longest_round_trip_ms_ = std::max(longest_round_trip_ms_, states_[peer].round_trip_ms);
  }
}

PeerList ClusterView::FillingOf(const PeerList& peers) const {
  PeerList filling;
  std::ranges::copy_if(peers, std::back_inserter(filling), [&](Peer p) { return IsFilling(p); });
  return filling;
}

bool ClusterView::IsVacant(Peer peer) const {
  return IsFilling(peer) && IsVacancy(topology_->nodes()[NodeIndexOf(peer)]);
}

bool ClusterView::IsInOtherSite(Peer peer) const {
  return peer < zones_.size() && zones_[peer].has_value() && zones_[peer] != zones_[kSelf];
}

std::optional<ReplicaSet> ClusterView::ReplicasInSiteOf(Peer peer, uint32_t vnode) const {
  if (peer >= zones_.size()) return {};
  const auto in_site = [&](std::span<const uint16_t> nodes) {
    PeerList peers;
    for (uint16_t node : nodes) {
      if (zones_[members_[node]] == zones_[peer]) peers.push_back(members_[node]);
    }
    return peers;
  };
  const PeerList next = in_site(topology_->NextReplicasOf(vnode));
  const PeerList now = in_site(topology_->ReplicasOf(vnode));
  const ReplicaSet site(dealt_epoch(), now, FillingOf(now), next);
  if (next.empty() || !site.IsMajority(site) || site.size() == ReplicasOf(vnode).size()) return {};
  return site;
}

Peer ClusterView::LocalPrimaryOf(uint32_t vnode) const {
  const ReplicaSet& site = *LocalReplicasOf(vnode);
  const auto drawbacks = [&](Peer peer) {
    return std::tuple(!site.Counts(peer), !link_up(peer), !alive(peer), refuses_writes(peer));
  };
  Peer best = site.first();
  for (Peer peer : site) {
    const auto order = drawbacks(peer) <=> drawbacks(best);
    if (order < 0 || (order == 0 && YieldsTo(best, peer))) best = peer;
  }
  return best;
}

const SyncState& ClusterView::sync_state(Peer peer) const {
  static constexpr SyncState kHealthy;
  return peer < states_.size() ? states_[peer].sync_state : kHealthy;
}

// All nodes have to choose alike, and some do not hear the heartbeats of the end of a broken link.
bool ClusterView::YieldsTo(Peer peer, Peer other) const {
  return sync_state(peer).yields && sync_state(other).IsAheadOf(sync_state(peer)) &&
         !IsEndOfCut(peer) && !IsEndOfCut(other);
}

Peer ClusterView::FirstChoiceOf(const PeerList& candidates) const {
  Peer best = candidates.front();
  for (Peer peer : candidates) {
    if (YieldsTo(best, peer)) best = peer;
  }
  return best;
}

bool ClusterView::TakesWrites(Peer peer) const {
  const bool is_up = alive(peer) || (peer != kSelf && IsEndOfCut(peer));
  return is_up && !refuses_writes(peer);
}

bool ClusterView::ReachesMajority(Peer peer, const ReplicaSet& replicas) const {
  PeerList reached;
  std::ranges::copy_if(replicas, std::back_inserter(reached), [&](Peer other) {
    const auto is_between = [&](const Cut& cut) { return cut.from == peer && cut.to == other; };
    return TakesWrites(other) && std::ranges::none_of(cuts_, is_between);
  });
  return replicas.IsMajority(reached);
}

size_t ClusterView::CutsOf(Peer peer) const {
  std::set<Peer> others;
  for (const Cut& cut : cuts_) {
    if (cut.from == peer || cut.to == peer) others.insert(cut.from == peer ? cut.to : cut.from);
  }
  return others.size();
}

// It goes by what all nodes know, and not by this node's own links. A replica that all reach is
// best: its writes go to all others, and all of them can read under its leases.
std::optional<Peer> ClusterView::FindPrimaryAroundCuts(const ReplicaSet& replicas) const {
  std::optional<Peer> best;
  size_t fewest_cuts = SIZE_MAX;
  for (Peer peer : replicas) {
    const bool has_way = alive(peer) || IsRelayed(peer);
    if (!replicas.Counts(peer) || !has_way || refuses_writes(peer)) continue;
    const size_t cuts = ReachesMajority(peer, replicas) ? CutsOf(peer) : SIZE_MAX;
    const bool is_better =
        !best.has_value() || cuts < fewest_cuts || (cuts == fewest_cuts && YieldsTo(*best, peer));
    if (!is_better) continue;
    best = peer;
    fewest_cuts = cuts;
  }
  return best;
}

bool ClusterView::HasWayAround(uint32_t vnode) const {
  return ReachesMajority(PrimaryOf(vnode), ReplicasOf(vnode));
}

bool ClusterView::IsCutOff(Peer peer) const {
  return std::ranges::any_of(cuts_, [&](const Cut& cut) {
    return cut.to == peer && cut.relay != kSelf && !(cut.takes_copies && responds(peer));
  });
}

Peer ClusterView::FindPrimary(uint32_t number, const ReplicaSet& replicas) const {
  if (!cuts_.empty()) {
    if (const auto primary = FindPrimaryAroundCuts(replicas)) return *primary;
  }
  PeerList writers;
  for (Peer peer : replicas) {
    if (alive(peer) && !refuses_writes(peer)) writers.push_back(peer);
  }
  const bool passes_over = replicas.IsMajority(writers);
  const auto leads = [&](uint16_t node) {
    const Peer peer = members_[node];
    if (!replicas.Has(peer) && IsLeaving(peer)) return false;  // it is no fallback
    const bool has_to_write = passes_over || !replicas.Has(peer);
    return alive(peer) && !IsFilling(peer) && (!has_to_write || !refuses_writes(peer));
  };
  const auto holders = topology_->ReplicasOf(number);
  PeerList leaders;
  for (uint16_t node : holders) {
    if (leads(node) && (leaders.empty() || !refuses_writes(members_[node])))
      leaders.push_back(members_[node]);
  }
  if (!leaders.empty()) return FirstChoiceOf(leaders);
  return members_[FirstPreferred(*topology_, number, leads).value_or(holders.front())];
}

PeerList ClusterView::OrderToAsk(uint32_t vnode) const {
  const size_t self =
      static_cast<size_t>(std::find(members_.begin(), members_.end(), kSelf) - members_.begin());
  const auto now = topology_->ReplicasOf(vnode), next = topology_->NextReplicasOf(vnode);
  absl::InlinedVector<uint16_t, 8> order(now.begin(), now.end());
  std::ranges::copy_if(next, std::back_inserter(order),
                       [&](uint16_t node) { return std::ranges::count(now, node) == 0; });
  // While data moves, nodes in both replica sets come first, and those with little data yet last.
  const auto rank = [&](uint16_t node) {
    const bool holds = std::ranges::count(now, node) > 0,
               stays = std::ranges::count(next, node) > 0;
    return std::tuple(holds && stays ? 0
                      : holds        ? 1
                                     : 2,
                      round_trip_ms(members_[node]),
                      (node + members_.size() - self) % members_.size());
  };
  std::ranges::sort(order, {}, rank);
  PeerList asked;
  for (uint16_t node : order) {
    if (members_[node] != kSelf && !IsFilling(members_[node])) asked.push_back(members_[node]);
  }
  return asked;
}

PeerList ClusterView::FindVouchers(const Vnode& vnode) const {
  PeerList with_self, vouchers;
  with_self.push_back(kSelf);
  const auto take = [&](Peer peer) {
    const bool may_vouch = alive(peer) && link_up(peer) && !IsFilling(peer);
    if (!may_vouch || with_self.Has(peer) || vnode.replicas.IsMajority(with_self)) return;
    with_self.push_back(peer);
    vouchers.push_back(peer);
  };
  // A replica that is alive, as this node is, comes before all that are none.
  take(vnode.primary);
  const bool primary_vouches = with_self.Has(vnode.primary);
  for (Peer peer : vnode.asked) take(peer);
  const bool holds = vnode.replicas.Counts(kSelf);
  return holds && primary_vouches && vnode.replicas.IsMajority(with_self) ? vouchers : PeerList();
}

uint32_t ClusterView::VnodeOfRecordKey(std::string_view record_key) const {
  const auto fields = SplitRecordKey(record_key);
  CHECK(fields.has_value());
  return topology_->VnodeOf(fields->slot & (kSlots - 1));
}

std::optional<uint32_t> ClusterView::CommonVnode(std::span<const std::string> record_keys) const {
  std::optional<uint32_t> common;
  for (const std::string& key : record_keys) {
    const auto fields = SplitRecordKey(key);
    if (!fields.has_value() || !IsFlaggedDb(fields->db)) return {};
    const uint32_t vnode = VnodeOfRecordKey(key);
    if (common.value_or(vnode) != vnode) return {};
    common = vnode;
  }
  return common;
}

bool ClusterView::IsMember(Peer peer) const {
  return std::find(members_.begin(), members_.end(), peer) != members_.end();
}

size_t ClusterView::NodeIndexOf(Peer peer) const {
  const auto found = std::find(members_.begin(), members_.end(), peer);
  CHECK(found != members_.end());
  return static_cast<size_t>(found - members_.begin());
}

uint64_t ClusterView::NumberOf(Peer peer) const {
  return NumberOfNode(topology_->nodes()[NodeIndexOf(peer)].id);
}

std::optional<Peer> ClusterView::PeerNumbered(uint64_t number) const {
  const std::vector<NodeInfo>& nodes = topology_->nodes();
  const auto number_of = [](const NodeInfo& node) { return NumberOfNode(node.id); };
  const auto found = std::ranges::lower_bound(nodes, number, {}, number_of);
  if (found == nodes.end() || number_of(*found) != number) return std::nullopt;
  return members_[static_cast<size_t>(found - nodes.begin())];
}

bool ClusterView::IsEndOfCut(Peer peer) const {
  return std::ranges::any_of(cuts_,
                             [peer](const Cut& cut) { return cut.from == peer || cut.to == peer; });
}

Peer ClusterView::FirstHopTo(Peer peer) const {
  for (const Cut& cut : cuts_) {
    if (cut.to == peer && cut.relay != kSelf) return cut.relay;
  }
  return peer;
}

PeerList ClusterView::AliveOf(const ReplicaSet& replicas) const {
  PeerList alive_ones;
  std::ranges::copy_if(replicas, std::back_inserter(alive_ones), [&](Peer p) { return alive(p); });
  return alive_ones;
}

PeerList ClusterView::ReachableOf(const ReplicaSet& replicas) const {
  PeerList reachable;
  std::ranges::copy_if(replicas, std::back_inserter(reachable), [&](Peer p) { return link_up(p); });
  return reachable;
}

}  // namespace kindred
