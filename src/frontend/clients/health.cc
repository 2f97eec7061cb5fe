#include "clients/health.h"

#include <algorithm>

#include "fmt/format.h"
#include "request/redundancy.h"

namespace kindred {
namespace {

constexpr char kCertificateExpired[] = "the TLS certificate of this node has expired";

}  // namespace

std::vector<std::string> WhyNotServing(const HealthFacts& facts) {
  if (facts.is_loading) return {"this node is looking for its cluster"};
  if (facts.is_importing) return {"this node is importing the files of a Redis"};
  if (facts.stands_down) return {"this node is starting or stopping"};
  if (facts.clients_need_it) return {kCertificateExpired};
  for (uint32_t vnode = 0; facts.reads_locally && vnode < facts.view->topology().vnode_count();
       ++vnode) {
    const ReplicaSet* const site = facts.view->LocalReplicasOf(vnode);
    if (site != nullptr && site->IsMajority(facts.view->AliveOf(*site))) return {};
  }
  // While some vnodes have a majority, no other node would serve the rest either.
  if (RedundancyOf(*facts.view).without_majority == facts.view->topology().vnode_count()) {
    return {"this node reaches no majority of any vnode"};
  }
  return {};
}

std::vector<std::string> WhyNotReady(const HealthFacts& facts) {
  std::vector<std::string> reasons = WhyNotServing(facts);
  if (facts.is_loading || facts.stands_down) return reasons;
  if (facts.has_expired_certificate && !facts.clients_need_it)
    reasons.emplace_back(kCertificateExpired);
  const ClusterView& view = *facts.view;
  const auto add_members = [&](std::string_view trouble, const auto& has_it) {
    const auto count = std::ranges::count_if(view.members(), has_it);
    if (count == 0) return;
    reasons.push_back(fmt::format("{} of {} nodes {}", count, view.members().size(), trouble));
  };
  add_members("down, or with a wrong clock", [&](Peer peer) { return !IsMemberUp(view, peer); });
  add_members("starting, stopping, or with a disk that refuses writes",
              [&](Peer peer) { return view.alive(peer) && view.refuses_writes(peer); });
  add_members("being filled after a lost disk",
              [&](Peer peer) { return view.IsFilling(peer) && !view.IsVacant(peer); });
  add_members("catching up", [&](Peer peer) { return view.IsCatchingUp(peer); });
  if (!view.cuts().empty()) reasons.emplace_back("a link between two nodes is broken");
  if (view.topology().is_moving()) reasons.emplace_back("data is moving between nodes");
  if (facts.returned_peers > 0) {
    reasons.emplace_back("this node is comparing its data with a node that it had lost");
  }
  return reasons;
}

}  // namespace kindred
