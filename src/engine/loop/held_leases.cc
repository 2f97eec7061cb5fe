#include "loop/held_leases.h"

#include <algorithm>
#include <utility>

namespace kindred {
namespace {

// A node is asked for a lease no sooner again than this; than that, if it gave none.
constexpr uint64_t kPauseUs = 5000;
constexpr uint64_t kNonePauseUs = 50'000;
constexpr uint64_t kFarKeptUs = 10'000'000;  // after the last read

}  // namespace

// The generation first: if it is the record's, then it is one of the view that is looked at
// afterwards.
bool HeldLeases::Cover(const Stripe& stripe, CachedRecord& entry, uint32_t vnode,
                       const Turn& turn) {
  const bool is_validated =
      entry.generation == deps_.generations.Of(vnode) ||
      (deps_.generations.IsWhole(vnode) && entry.pins == 0 && stripe.UndecidedOf(entry).empty());
  return is_validated && deps_.generations.view_version() == turn.view->version() &&
         IsSettled(entry, vnode) && Covers(vnode, turn);
}

bool HeldLeases::CoverWhole(uint32_t vnode, const Turn& turn) {
  const Rules& rules = deps_.settings.rules;
  return (deps_.generations.IsWhole(vnode) || Sabotaged(rules.scan_whole)) &&
         deps_.generations.view_version() == turn.view->version() &&
         (Covers(vnode, turn) || Sabotaged(rules.scan_leased));
}

// A version that is not decided may yet be overtaken by one that a majority has, and this node not.
bool HeldLeases::IsSettled(CachedRecord& entry, uint32_t vnode) const {
  if (entry.settled || Sabotaged(deps_.settings.rules.confirm_undecided)) return true;
  const Version* newest = Newest(entry.record);
  entry.settled =
      newest == nullptr || !newest->guarded ||
      (entry.pins == 0 && deps_.generations.IsSettledByRoots(vnode, newest->dot.time)) ||
      deps_.clock.IsDecided(newest->dot, deps_.store.durable());
  return entry.settled;
}

// Where more than one vouches there are none: what a majority of others has would have to wait for
// all readers, too.
bool HeldLeases::Covers(uint32_t vnode, const Turn& turn) {
  const auto vouchers = turn.view->VouchersOf(vnode);
  if (deps_.settings.lease_ms == 0 || vouchers.size() != 1) return false;
  Held& held = Of(vouchers.front());
  // After a pause the reads are likely to need the same leases as before it.
  const uint64_t lease_us = deps_.settings.lease_ms * 1000;
  if (held.used_us != 0 && turn.steady_us >= held.used_us + Leases::UsableUs(lease_us)) {
    for (Held& each : held_) {
      const bool was_used_along =
          each.used_us < held.used_us + lease_us && held.used_us < each.used_us + lease_us;
      if (each.used_us != 0 && was_used_along && turn.steady_us >= each.ask_again_us &&
          EndsSoon(each.peer, each.until_us, turn))
        each.wanted = wanted_ = true;
    }
  }
  held.used_us = turn.steady_us;
  const uint64_t until_us = held.UntilUs(vnode);
  if (turn.steady_us >= held.ask_again_us && EndsSoon(held.peer, until_us, turn))
    held.wanted = wanted_ = true;
  const bool lasts = turn.steady_us < until_us || Sabotaged(deps_.settings.rules.leases_end);
  return until_us != 0 && lasts && !deps_.leases.IsSuspended(turn.steady_us);
}

uint64_t HeldLeases::Held::UntilUs(uint32_t vnode) const {
  const auto found = std::ranges::lower_bound(closed, std::pair(vnode, uint64_t{0}));
  return found != closed.end() && found->first == vnode ? found->second : until_us;
}

bool HeldLeases::EndsSoon(Peer peer, uint64_t until_us, const Turn& turn) const {
  const uint64_t renewal_us = turn.view->round_trip_ms(peer) * 1000 * 5 / 4;
  return until_us < turn.steady_us + renewal_us + deps_.settings.lease_ms * 1000 / 4;
}

void HeldLeases::OnTick(const Turn& turn) {
  for (Held& held : held_) {
    const bool is_kept = turn.view->round_trip_ms(held.peer) > 0 && held.used_us != 0 &&
                         turn.steady_us < held.used_us + kFarKeptUs;
    if (is_kept && turn.steady_us >= held.ask_again_us && EndsSoon(held.peer, held.until_us, turn))
      held.wanted = wanted_ = true;
  }
}

HeldLeases::Held& HeldLeases::Of(Peer peer) {
  const auto found = std::ranges::find(held_, peer, &Held::peer);
  if (found != held_.end()) return *found;
  held_.emplace_back().peer = peer;
  return held_.back();
}

bool HeldLeases::WantsEndTurn() const { return wanted_ || deps_.generations.WantsToHear(); }

// A node whose log is slow asks for none: it could not say in time that it has taken a write.
void HeldLeases::EndTurn(const Turn& turn) {
  for (Peer peer : deps_.generations.TakeToHear()) Of(peer).wanted = true;
  wanted_ = false;
  const bool lease = deps_.settings.lease_ms != 0 && !deps_.disk.log_is_slow(turn.now_ms);
  for (Held& held : held_) {
    if (!std::exchange(held.wanted, false) || !turn.view->link_up(held.peer)) continue;
    held.question = ++last_question_;
    held.asked_us = turn.steady_us;
    held.ask_again_us =
        turn.steady_us + kNonePauseUs + 2 * turn.view->round_trip_ms(held.peer) * 1000;
    turn.out->sends.push_back(
        {held.peer, turn.loop,
         LeaseAsk{held.question, deps_.generations.Known(held.peer), lease, turn.view->epoch()}});
  }
}

std::optional<uint64_t> HeldLeases::OnLease(Peer from, Lease&& lease, const Turn& turn) {
  deps_.clock.Learn(lease.decided);
  if (Sabotaged(deps_.settings.rules.heed_changes)) {
    lease.all = false;
    lease.changed.clear();
  }
  if (Sabotaged(deps_.settings.rules.heed_closed)) lease.closed.clear();
  if (!deps_.generations.Hear(from, lease)) return {};
  Held& held = Of(from);
  if (held.question != lease.id) return {};
  const uint64_t begin_us =
      Sabotaged(deps_.settings.rules.lease_from_asking) ? turn.steady_us : held.asked_us;
  if (lease.lease_us != 0) {
    std::vector<std::pair<uint32_t, uint64_t>> closed;
    closed.reserve(lease.closed.size());
    for (const uint32_t vnode : lease.closed) closed.emplace_back(vnode, held.UntilUs(vnode));
    std::ranges::sort(closed);
    held.closed = std::move(closed);
    held.until_us = begin_us + Leases::UsableUs(lease.lease_us);
    held.ask_again_us = held.asked_us + kPauseUs;
  }
  return (turn.steady_us - held.asked_us) / 1000;
}

void HeldLeases::OnLinkDown(Peer peer) {
  std::erase_if(held_, [peer](const Held& held) { return held.peer == peer; });
}

}  // namespace kindred
