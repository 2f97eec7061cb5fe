#include "request/awaited_members.h"

#include <algorithm>
#include <iterator>

#include "fmt/format.h"
#include "request/redundancy.h"
#include "topology/outage_plan.h"

namespace kindred {

namespace {

// Adds the replicas that cannot be read, unless the others are a majority. Of two, one will do.
void AddMissingSources(const ReplicaSet& replicas, absl::FunctionRef<bool(Peer)> is_up,
                       std::set<Peer>* awaited) {
  PeerList sources;
  std::ranges::copy_if(replicas, std::back_inserter(sources),
                       [&](Peer peer) { return replicas.Counts(peer) && is_up(peer); });
  if (sources.size() >= (replicas.n() == 2 ? 1 : replicas.Majority())) return;
  for (Peer peer : replicas) {
    if (replicas.Counts(peer) ? !sources.Has(peer) : !replicas.Votes(peer)) awaited->insert(peer);
  }
}

std::set<Peer> MissingVoters(const ClusterView& view, absl::FunctionRef<bool(Peer)> is_up) {
  std::set<Peer> missing = TopologyVoters(view);
  const size_t up = std::erase_if(missing, is_up);
  if (up > missing.size()) missing.clear();
  return missing;
}

bool ReplacingNeedsAll(const ClusterView& view) { return view.replicas() <= 2; }

}  // namespace

std::set<Peer> TopologyVoters(const ClusterView& view) {
  const Topology& topology = view.topology();
  if (!topology.origin().has_value()) return {view.members().begin(), view.members().end()};
  std::set<Peer> voters;
  for (const MoveOrigin::Member& member : topology.origin()->members)
    voters.insert(view.PeerOfNode(*topology.IndexOf(member.id)));
  return voters;
}

std::set<Peer> AwaitedVoters(const ClusterView& view) {
  return MissingVoters(view, [&](Peer peer) { return !view.gone(peer); });
}

std::set<Peer> AwaitedToReplace(const ClusterView& view, Peer lost,
                                absl::FunctionRef<bool(Peer)> is_up) {
  const auto is_left = [&](Peer peer) { return peer != lost && is_up(peer); };
  std::set<Peer> awaited = MissingVoters(view, is_left);
  for (uint32_t vnode = 0; vnode < view.topology().vnode_count(); ++vnode) {
    const ReplicaSet& replicas = view.ReplicasOf(vnode);
    if (replicas.Counts(lost)) AddMissingSources(replicas, is_left, &awaited);
  }
  for (Peer peer : view.members()) {
    const bool is_whole = is_up(peer) && !view.IsFilling(peer);
    if (ReplacingNeedsAll(view) && !is_whole && !view.IsVacant(peer)) awaited.insert(peer);
  }
  awaited.erase(lost);
  return awaited;
}

std::string WhyNotToReplace(const ClusterView& view, Peer lost) {
  const std::set<Peer> awaited =
      AwaitedToReplace(view, lost, [&](Peer peer) { return view.link_up(peer); });
  if (awaited.empty()) return {};
  const char* reason = "no majority is left without them; see kindred recover if they are lost";
  if (ReplacingNeedsAll(view)) reason = "with fewer than 3 replicas all other members are needed";
  return fmt::format(
      "the cluster cannot do without node {} while others are down or filling ({}): {}",
      ShortIdsOf(view, {lost}), ShortIdsOf(view, awaited), reason);
}

std::string WhyNotToGiveUp(const ClusterView& view, Peer lost) {
  return lost == kSelf || IsMemberUp(view, lost) ? "that node is alive; have it leave instead" : "";
}

// A replacement that is gone does not count in the next epoch either. But it may have been filled
// unnoticed, and would then lack what only this move asks of it.
bool MoveAwaits(const ClusterView& view, uint32_t vnode, Peer peer) {
  const ReplicaSet& replicas = view.ReplicasOf(vnode);
  if (!replicas.HasToFill(peer)) return false;
  if (!view.gone(peer)) return true;
  const bool gets_fewer = view.topology().NextReplicasOf(vnode).size() < replicas.n();
  return replicas.Stays(peer) && (replicas.Votes(peer) || gets_fewer);
}

std::set<Peer> AwaitedByChange(const ClusterView& view) {
  std::set<Peer> awaited;
  if (view.are_all_alive()) return awaited;
  if (view.topology().is_moving()) awaited = AwaitedVoters(view);
  const auto is_there = [&](Peer peer) { return !view.gone(peer); };
  for (uint32_t vnode = 0; vnode < view.topology().vnode_count(); ++vnode) {
    for (Peer peer : view.ReplicasOf(vnode)) {
      if (!MoveAwaits(view, vnode, peer)) continue;
      awaited.insert(peer);
      AddMissingSources(view.ReplicasOf(vnode), is_there, &awaited);
    }
  }
  std::erase_if(awaited, is_there);
  return awaited;
}

// A node that is joining keeps its share: its links may only be coming up.
absl::StatusOr<Topology> PlanAroundGone(const ClusterView& view, const Topology& target) {
  if (view.topology().is_recovering()) return target;
  std::set<std::string> down;
  for (Peer peer : TopologyVoters(view)) {
    if (IsMemberGone(view, peer)) down.insert(view.topology().nodes()[view.NodeIndexOf(peer)].id);
  }
  return PlanAround(view.topology(), target, down);
}

std::string ShortIdsOf(const ClusterView& view, const std::set<Peer>& members) {
  std::string ids;
  for (size_t i = 0; i < view.members().size(); ++i) {
    if (!members.contains(view.PeerOfNode(i))) continue;
    ids.append(ids.empty() ? "" : ", ").append(view.topology().nodes()[i].id, 0, 8);
  }
  return ids;
}

}  // namespace kindred
