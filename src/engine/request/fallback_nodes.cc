#include "request/fallback_nodes.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <string_view>

namespace kindred {
namespace {

constexpr size_t kAskedMax = 8;               // for their hints
constexpr uint32_t kFollowingVnodesMax = 64;  // then fallbacks are taken in the order of their ids

bool IsZoneIsolated(const ClusterView& view, uint32_t vnode, const FallbackNodes& with) {
  std::set<std::string_view> zones;
  for (uint16_t node : view.topology().ReplicasOf(vnode))
    zones.insert(view.topology().nodes()[node].zone);
  const auto is_outside = [&](Peer peer) { return view.alive(peer) && view.IsInOtherSite(peer); };
  return zones.size() >= 3 && std::ranges::none_of(with.replicas, is_outside) &&
         std::ranges::none_of(with.others, is_outside);
}

}  // namespace

// The beginning of Topology::PreferenceList, whose rest takes long to find.
PeerList FallbackNodes::Eligible(const ClusterView& view, uint32_t vnode) {
  const Topology& topology = view.topology();
  const ReplicaSet& replicas = view.ReplicasOf(vnode);
  PeerList eligible;
  if (AreAllEligible(view)) {
    std::ranges::copy_if(view.members(), std::back_inserter(eligible),
                         [&](Peer peer) { return !replicas.Has(peer); });
    return eligible;
  }
  for (uint32_t step = 1; step < std::min(topology.vnode_count(), kFollowingVnodesMax); ++step) {
    for (uint16_t node : topology.ReplicasOf((vnode + step) % topology.vnode_count())) {
      const Peer peer = view.PeerOfNode(node);
      if (replicas.Has(peer) || eligible.Has(peer) || view.IsVacant(peer)) continue;
      eligible.push_back(peer);
      if (eligible.size() == replicas.Majority()) return eligible;
    }
  }
  for (Peer peer : view.members()) {
    const bool is_new = !replicas.Has(peer) && !eligible.Has(peer);
    if (is_new && eligible.size() < replicas.Majority()) eligible.push_back(peer);
  }
  return eligible;
}

FallbackNodes FallbackNodes::Of(const ClusterView& view, uint32_t vnode, bool writes,
                                const Rules& rules) {
  FallbackNodes all;
  const ReplicaSet& replicas = view.ReplicasOf(vnode);
  PeerList may_be_back;
  for (Peer peer : replicas) {
    if (!view.link_up(peer)) all.away.push_back(peer);
    if (view.link_up(peer) && replicas.Votes(peer)) all.replicas.push_back(peer);
    if (!view.gone(peer)) may_be_back.push_back(peer);
  }
  all.is_lasting = !replicas.IsMajority(may_be_back);
  const size_t others_max =
      writes ? all.away.size() : std::max(kAskedMax, all.replicas.size()) - all.replicas.size();
  const PeerList eligible = Eligible(view, vnode);
  const auto add = [&](Peer peer) {
    if (writes && !eligible.Has(peer) && !Sabotaged(rules.fixed_stand_ins)) return;
    const bool may_be_fallback = peer == kSelf || (view.alive(peer) && view.link_up(peer));
    const bool is_fit = !replicas.Has(peer) && !view.IsFilling(peer) &&
                        !(writes && (view.refuses_writes(peer) || view.IsLeaving(peer)));
    if (may_be_fallback && is_fit && all.others.size() < others_max && !all.others.Has(peer)) {
      all.others.push_back(peer);
    }
  };
  add(kSelf);
  for (uint16_t node : view.topology().PreferenceList(vnode)) add(view.PeerOfNode(node));
  if (!Sabotaged(rules.sloppy_spans_zones) && IsZoneIsolated(view, vnode, all)) all.others = {};
  return all;
}

}  // namespace kindred
