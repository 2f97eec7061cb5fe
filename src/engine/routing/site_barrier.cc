#include "routing/site_barrier.h"

#include <algorithm>
#include <mutex>
#include <utility>
#include <vector>

#include "replica/replica.h"

namespace kindred {
namespace {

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

}  // namespace

struct SiteBarrier::Waiter {
  Then then;
  size_t open = 0;  // polls
  uint64_t since_ms = 0;
  uint64_t deadline_ms = 0;
  uint64_t after = 0;
};

struct SiteBarrier::Poll {
  Poll(uint64_t its_id, Group its_group, uint32_t its_vnode, std::shared_ptr<Waiter> its_waiter)
      : id(its_id), group(std::move(its_group)), vnode(its_vnode), waiter(std::move(its_waiter)) {}

  const uint64_t id;
  const Group group;
  const uint32_t vnode;
  const std::shared_ptr<Waiter> waiter;
  PeerList shown;
  uint64_t ask_at_ms = 0;
};

SiteBarrier::SiteBarrier(Stripes& stripes, RecordLoader& loader, JobIds& ids)
    : stripes_(stripes), loader_(loader), polls_(ids) {}
SiteBarrier::~SiteBarrier() = default;

void SiteBarrier::Await(std::span<const Group> groups, uint64_t deadline_ms, Then then,
                        const Turn& turn) {
  if (groups.empty()) return then(0, turn);
  const auto waiter =
      std::make_shared<Waiter>(Waiter{std::move(then), groups.size(), turn.now_ms, deadline_ms});
  for (const Group& group : groups) {
    Poll& poll = polls_.Add(group, turn.view->VnodeOfRecordKey(group.key), waiter);
    AskSite(poll, turn);
    EndIfOver(poll, turn);
  }
}

// An answer holds a whole record, so the pauses grow.
void SiteBarrier::AskSite(Poll& poll, const Turn& turn) {
  const ReplicaSet* const site = turn.view->LocalReplicasOf(poll.vnode);
  if (site == nullptr || turn.now_ms < poll.ask_at_ms) return;
  poll.ask_at_ms = turn.now_ms + (turn.now_ms - poll.waiter->since_ms) / 3;
  Ask ask;
  ask.id = poll.id;
  ask.of_epoch = site->epoch();
  ask.items.push_back({poll.group.key, {}});
  for (Peer peer : turn.view->ReachableOf(*site)) {
    if (poll.shown.Has(peer)) continue;
    peer == kSelf ? AskSelf(poll, ask) : turn.out->sends.push_back({peer, turn.loop, ask});
  }
}

// A record that has to be loaded is found by a later poll.
void SiteBarrier::AskSelf(Poll& poll, const Ask& ask) {
  Stripe& stripe = stripes_.OfVnode(poll.vnode);
  std::lock_guard lock(stripe.mutex());
  CachedRecord* const entry = stripe.Find(poll.group.key);
  if (entry == nullptr) return loader_.Load(stripe, poll.group.key);
  const Answered answered = OnAsk(stripe, std::span(&entry, 1), ask);
  if (!ShowsGroup(answered.message.Get<Tell>(), poll.group.time)) return;
  poll.shown.push_back(kSelf);
  poll.waiter->after = std::max(poll.waiter->after, answered.after);
}

bool SiteBarrier::OnTell(Peer from, const Tell& tell, const Turn& turn) {
  Poll* const poll = polls_.Find(tell.id);
  if (poll == nullptr) return false;
  const bool is_awaited = turn.view->ReplicasOf(poll->vnode).Has(from) && !poll->shown.Has(from);
  if (is_awaited && ShowsGroup(tell, poll->group.time)) poll->shown.push_back(from);
  EndIfOver(*poll, turn);
  return true;
}

void SiteBarrier::OnTick(const Turn& turn) {
  std::vector<uint64_t> ids;
  for (const auto& [id, poll] : polls_) ids.push_back(id);
  for (uint64_t id : ids) {
    AskSite(polls_.At(id), turn);
    EndIfOver(polls_.At(id), turn);
  }
}

void SiteBarrier::EndIfOver(Poll& poll, const Turn& turn) {
  const ReplicaSet* const site = turn.view->LocalReplicasOf(poll.vnode);
  const bool waits = site != nullptr && !site->IsMajority(poll.shown) &&
                     site->IsMajority(turn.view->AliveOf(*site)) &&
                     turn.now_ms < poll.waiter->deadline_ms;
  if (waits) return;
  const std::shared_ptr<Waiter> waiter = polls_.Take(poll.id)->waiter;
  if (--waiter->open == 0) waiter->then(waiter->after, turn);
}

}  // namespace kindred
