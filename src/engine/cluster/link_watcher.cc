#include "cluster/link_watcher.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "membership/gossip.h"

namespace kindred {
namespace {

constexpr uint64_t kUpdatesPerHeartbeat = 10;

}  // namespace

LinkWatcher::LinkWatcher(const Deps& deps)
    : deps_(deps),
      links_(NumberOfNode(deps.cluster.self_id()), deps.settings.heartbeat_ms,
             deps.settings.suspect_after_ms, deps.settings.rules.link_grace,
             deps.settings.rules.announce_links) {}

void LinkWatcher::OnHeartbeat(Peer from, LinkId link, const Turn& turn) {
  if (turn.loop != 0 || link == 0 || !turn.view->IsMember(from)) return;
  const bool is_first = incoming_.insert_or_assign(link, Incoming{from, turn.now_ms}).second;
  links_.OnHeartbeat(turn.view->NumberOf(from), is_first, turn.now_ms);
}

void LinkWatcher::OnHeartbeatSeen(Peer from, const HeartbeatSeen& seen, const Turn& turn) {
  // A link that carries a large value is busy, and not broken.
  if (turn.loop != 0 || !turn.view->IsMember(from) ||
      deps_.timeout_extension.MoreMs(turn.now_ms) > 0)
    return;
  links_.OnRoundTrip(turn.view->NumberOf(from), seen.clocks.asked_ms, turn.now_ms);
  deps_.cluster.OnRoundTrip(from, turn.now_ms - std::min(turn.now_ms, seen.clocks.asked_ms),
                            turn.now_ms);
}

void LinkWatcher::OnReport(Peer from, LinkReport report, const Turn& turn) {
  if (turn.loop != 0 || !turn.view->IsMember(from)) return;
  links_.OnReport(turn.view->NumberOf(from), std::move(report), turn.now_ms);
  update_at_ms_ = 0;
}

void LinkWatcher::OnTick(const Turn& turn) {
  const Settings& settings = deps_.settings;
  if (turn.now_ms < update_at_ms_ || Sabotaged(settings.rules.route_around)) return;
  update_at_ms_ = turn.now_ms + settings.heartbeat_ms / kUpdatesPerHeartbeat;
  Update(turn);
  Publish(*turn.view);
  const bool is_due = !sent_.empty() && turn.now_ms >= send_at_ms_;
  if (links_.report() == sent_ && !is_due) return;
  sent_ = links_.report();
  send_at_ms_ = turn.now_ms + settings.heartbeat_ms;
  for (Peer peer : turn.view->members()) {
    if (peer != kSelf && turn.view->link_up(peer)) turn.out->sends.push_back({peer, 0, sent_});
  }
  for (const auto& [link, incoming] : incoming_) {
    if (!turn.view->responds(incoming.from)) turn.out->answers.push_back({link, 0, sent_});
  }
}

void LinkWatcher::Update(const Turn& turn) {
  const ClusterView& view = *turn.view;
  std::vector<BrokenLinks::Neighbor> neighbors;
  for (size_t i = 0; i < view.members().size(); ++i) {
    const Peer peer = view.PeerOfNode(i);
    if (peer == kSelf) continue;
    neighbors.push_back({NumberOfNode(view.topology().nodes()[i].id), view.responds(peer),
                         deps_.timings.heard_ms(peer), view.refuses_writes(peer),
                         view.stands_aside(peer), view.IsInOtherSite(peer)});
  }
  links_.Update(neighbors, turn.now_ms);
  std::erase_if(incoming_, [&](const auto& each) {
    return turn.now_ms > each.second.heard_ms + deps_.settings.suspect_after_ms;
  });
}

void LinkWatcher::Publish(const ClusterView& view) {
  std::vector<ClusterView::Cut> cuts;
  for (const BrokenLink& link : links_.links()) {
    const std::optional<Peer> from = view.PeerNumbered(link.from), to = view.PeerNumbered(link.to);
    if (!from.has_value() || !to.has_value() || from == to) continue;
    if (!cuts.empty() && cuts.back().from == from && cuts.back().to == to) continue;
    ClusterView::Cut& cut = cuts.emplace_back(ClusterView::Cut{*from, *to});
    const auto relay = links_.relays().find(link.to);
    if (from != kSelf || relay == links_.relays().end()) continue;
    cut.relay = view.PeerNumbered(relay->second).value_or(kSelf);
    // To mend a key takes up to three round trips.
    cut.takes_copies = 4 * links_.round_trip_ms(link.to) <= deps_.settings.request_timeout_ms;
    if (!view.responds(*to)) deps_.cluster.OnRefusesWrites(*to, link.refuses_writes);
  }
  deps_.cluster.SetCuts(std::move(cuts));
}

}  // namespace kindred
