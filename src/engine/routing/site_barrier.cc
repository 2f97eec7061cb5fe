#include "routing/site_barrier.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "message/record_messages.h"

namespace kindred {
namespace {

constexpr uint64_t kAskSiteAgainMs = 200;

// A replica that has not even received the group has nothing as late.
bool ShowsGroup(const Tell& tell, uint64_t time) {
  if (tell.items.size() != 1) return false;
  const Tell::Item& item = tell.items.front();
  const auto is_it = [time](const Guarded& kept) {
    return !kept.items.empty() && kept.items.front().dot.time == time;
  };
  const auto is_as_late = [time](const Dot& dot) { return dot.time >= time; };
  return std::ranges::none_of(tell.undecided, is_it) &&
         (item.flushed >= time || std::ranges::any_of(item.record.context, is_as_late));
}

bool IsSiteDone(uint32_t vnode, const Tally<Tell>& tally, const Turn& turn) {
  const ReplicaSet* const site = turn.view->LocalReplicasOf(vnode);
  PeerList shown;
  for (const auto& [peer, tell] : tally.answers) shown.push_back(peer);
  return site == nullptr || site->IsMajority(shown) || !site->IsMajority(turn.view->AliveOf(*site));
}

}  // namespace

void AwaitSite(Rounds& rounds, std::span<const SiteGroup> groups, uint64_t deadline_ms,
               const Waits::Then& then, const Turn& turn) {
  if (groups.empty()) return then(turn);
  const auto end = [then, open = std::make_shared<size_t>(groups.size())](Tally<Tell>&&,
                                                                          const Turn& later) {
    if (--*open == 0) then(later);
  };
  for (const SiteGroup& group : groups) {
    const uint32_t vnode = turn.view->VnodeOfRecordKey(group.key);
    Round<Tell> round{.terms = {.deadline_ms = deadline_ms, .again_ms = kAskSiteAgainMs},
                      .then = end};
    if (const ReplicaSet* const site = turn.view->LocalReplicasOf(vnode)) {
      round.terms.peers = {site->begin(), site->end()};
      round.question = Asking(Ask{.items = {{group.key}}, .of_epoch = site->epoch()});
    }
    round.counts = [time = group.time](Peer, const Tell& tell, const Turn&) {
      return ShowsGroup(tell, time);
    };
    round.is_enough = std::bind_front(IsSiteDone, vnode);
    rounds.Begin(std::move(round), turn);
  }
}

}  // namespace kindred
