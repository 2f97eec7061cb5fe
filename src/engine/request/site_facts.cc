#include "request/site_facts.h"

#include <algorithm>
#include <set>
#include <string_view>

#include "url/percent_encoding.h"

namespace kindred {
namespace {

bool IsReached(const ClusterView& view, Peer peer) {
  return view.alive(peer) || view.IsRelayed(peer);
}

void CountReplicas(const ClusterView& view, const std::set<Peer>& members, SiteFacts* site) {
  site->replicas = view.replicas();
  for (uint32_t vnode = 0; vnode < view.topology().vnode_count(); ++vnode) {
    const ReplicaSet& replicas = view.ReplicasOf(vnode);
    PeerList left;
    uint32_t held = 0, held_up = 0;
    for (Peer peer : replicas) {
      if (members.contains(peer)) {
        held += replicas.Counts(peer) ? 1 : 0;
        held_up += replicas.Counts(peer) && IsReached(view, peer) ? 1 : 0;
      } else if (IsReached(view, peer)) {
        left.push_back(peer);
      }
    }
    site->replicas = std::min(site->replicas, held);
    if (2 * held_up <= held) site->has_local_quorum = false;
    if (!replicas.IsMajority(left)) site->loss_keeps_majority = false;
    if (std::ranges::none_of(left, [&](Peer peer) { return replicas.Counts(peer); }))
      site->loss_keeps_copy = false;
  }
}

}  // namespace

std::string EncodedZone(std::string_view zone) {
  return PercentEncode(zone, "-_.", /*lower_case=*/true);
}

std::vector<SiteFacts> SiteFactsOf(const ClusterView& view,
                                   const std::map<Peer, uint64_t>& behind_since_ms,
                                   uint64_t now_ms) {
  std::map<std::string_view, std::set<Peer>> zones;
  for (size_t i = 0; view.has_sites() && i < view.members().size(); ++i)
    zones[view.topology().nodes()[i].zone].insert(view.PeerOfNode(i));
  std::vector<SiteFacts> sites;
  for (const auto& [zone, members] : zones) {
    SiteFacts& site = sites.emplace_back();
    site.name = EncodedZone(zone);
    site.is_primary = !zone.empty() && zone == view.topology().primary_zone();
    for (Peer peer : members) {
      ++site.nodes;
      if (IsReached(view, peer)) ++site.nodes_up;
      site.round_trip_ms = std::max(site.round_trip_ms, view.round_trip_ms(peer));
      const auto behind = behind_since_ms.find(peer);
      if (behind == behind_since_ms.end()) continue;
      site.lag_ms = std::max(site.lag_ms, now_ms - std::min(now_ms, behind->second));
    }
    CountReplicas(view, members, &site);
  }
  return sites;
}

}  // namespace kindred
