#include "cluster/gossiper.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace kindred {

Gossiper::Gossiper(const Deps& deps, uint64_t seed)
    : deps_(deps),
      random_(seed),
      gossip_(NumberOfNode(deps.cluster.self_id()), deps.changes.life()) {}

void Gossiper::OnSecond(const Turn& turn) {
  std::vector<uint64_t> members;
  for (const NodeInfo& node : turn.view->topology().nodes()) {
    members.push_back(NumberOfNode(node.id));
  }
  gossip_.Tell(OwnDigest(turn), members, turn.now_ms);
  AskSome(turn);
  Publish(turn);
}

NodeDigest Gossiper::OwnDigest(const Turn& turn) const {
  const ClusterView& view = *turn.view;
  std::vector<uint32_t> vnodes;
  for (uint32_t vnode = 0; vnode < view.topology().vnode_count(); ++vnode) {
    if (view.PrimaryOf(vnode) == kSelf) vnodes.push_back(vnode);
  }
  int64_t keys = 0;
  for (const Counts::Number& number : deps_.stripes.CountKeys(view.topology(), vnodes))
    keys += number.keys;
  NodeDigest own{.version = {},
                 .epoch = view.epoch(),
                 .keys = static_cast<uint64_t>(std::max<int64_t>(keys, 0)),
                 .refuses_writes = deps_.disk.failed() || deps_.disk.full(),
                 .is_filling = view.IsFilling(kSelf)};
  for (const Hints::Figures& each : deps_.hints.figures()) {
    const bool is_oldest = own.oldest_hint_ms == 0 || each.since_ms < own.oldest_hint_ms;
    if (is_oldest) own.oldest_hint_ms = each.since_ms;
  }
  if (const auto floor =
          OldestFloor(deps_.floors, deps_.stripes, view)) {  // which goes by the steady clock
    own.oldest_floor_ms = turn.time_ms - std::min(turn.arrived_ms - floor->at_ms, turn.time_ms);
  }
  return own;
}

// Members that this node cannot reach are left to the others.
void Gossiper::AskSome(const Turn& turn) {
  std::vector<Peer> others;
  for (const Peer peer : turn.view->members()) {
    if (peer != kSelf && turn.view->link_up(peer)) others.push_back(peer);
  }
  for (size_t asked = 0; asked < Gossip::kPeers && !others.empty(); ++asked) {
    std::swap(others[random_.Below(others.size())], others.back());
    turn.out->sends.push_back({others.back(), 0, gossip_.Ask()});
    others.pop_back();
  }
}

void Gossiper::OnMessage(Peer from, LinkId link, const GossipAsk& ask, const Turn& turn) {
  if (turn.view->IsMember(from)) turn.out->answers.push_back({link, 0, gossip_.OnAsk(ask)});
}

void Gossiper::OnMessage(Peer from, const GossipTell& tell, const Turn& turn) {
  if (!turn.view->IsMember(from)) return;
  GossipTell answer = gossip_.OnTell(tell, turn.now_ms);
  if (!answer.news.empty()) turn.out->sends.push_back({from, 0, std::move(answer)});
}

void Gossiper::Publish(const Turn& turn) {
  std::vector<KnownNode> known;
  for (const NodeInfo& node : turn.view->topology().nodes()) {
    const auto found = gossip_.nodes().find(NumberOfNode(node.id));
    if (found == gossip_.nodes().end()) continue;  // it has just come
    const Gossip::Known& each = found->second;
    known.push_back({node.id, each.digest, each.heartbeats.last_ms(), each.is_dead(turn.now_ms)});
  }
  deps_.known_nodes.Set(std::move(known));
}

}  // namespace kindred
