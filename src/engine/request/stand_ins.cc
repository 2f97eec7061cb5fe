#include "request/stand_ins.h"

#include <algorithm>

namespace kindred {
namespace {

constexpr size_t kAskedMax = 8;  // for their hints

}  // namespace

StandIns StandIns::Of(const ClusterView& view, uint32_t vnode, bool writes) {
  StandIns all;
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
  const auto add = [&](Peer peer) {
    const bool may_stand_in = peer == kSelf || (view.alive(peer) && view.link_up(peer));
    const bool is_fit = !replicas.Has(peer) && !view.IsFilling(peer) &&
                        !(writes && (view.refuses_writes(peer) || view.IsLeaving(peer)));
    if (may_stand_in && is_fit && all.others.size() < others_max && !all.others.Has(peer)) {
      all.others.push_back(peer);
    }
  };
  add(kSelf);
  for (uint16_t node : view.topology().PreferenceList(vnode)) add(view.PeerOfNode(node));
  return all;
}

}  // namespace kindred
