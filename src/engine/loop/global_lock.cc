#include "loop/global_lock.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace kindred {
namespace {

constexpr uint64_t kLockLeaseHeartbeats = 4;
constexpr uint64_t kLockedKeysPerMs = 20;
constexpr uint64_t kLockLeaseMsMax = 30'000;
// A command that runs for longer, such as an endless script, goes on beside the lock's owner.
constexpr uint64_t kLockDrainMsMax = 10'000;

bool IsAwaitedForLock(Peer peer, const ClusterView& view) {
  return peer != kSelf && view.link_up(peer) && view.alive(peer);
}

}  // namespace

GlobalLock::HeldUntil GlobalLock::Acquire(uint64_t name, uint32_t lapses, Waits::Then then,
                                          const Turn& turn) {
  Claim& claim = claims_[name];
  claim.then = std::move(then);
  claim.lapses = lapses;
  claim.first_since_ms = turn.now_ms;
  claim.held_until_ms = std::make_shared<std::atomic<uint64_t>>(0);
  table_.Renew(name, turn.now_ms, UINT64_MAX);
  WakeLoops(turn);
  Renew(name, claim, turn);
  return claim.held_until_ms;
}

void GlobalLock::ExpectKeys(uint64_t name, size_t keys, const Turn& turn) {
  Claim& claim = claims_.at(name);
  if (keys < claim.keys + kLockedKeysPerMs) return;
  claim.keys = keys;
  Renew(name, claim, turn);
}

void GlobalLock::Release(uint64_t name, const Turn& turn) {
  claims_.erase(name);
  table_.End(name);
  WakeLoops(turn);
  for (Peer peer : turn.view->members()) {
    if (peer != kSelf && turn.view->link_up(peer))
      turn.out->sends.push_back({peer, turn.loop, LockAsk{name}});
  }
}

void GlobalLock::Ask(uint64_t name, Claim& claim, Peer peer, const Turn& turn) const {
  if (peer == kSelf || !turn.view->link_up(peer)) return;
  const uint64_t first_ms = kLockLeaseHeartbeats * settings_.heartbeat_ms +
                            turn.view->extra_timeout_ms() + claim.keys / kLockedKeysPerMs;
  const uint64_t lease_ms = std::min(first_ms << claim.lapses, kLockLeaseMsMax);
  claim.asked.insert(peer);
  turn.out->sends.push_back({peer, turn.loop, LockAsk{name, lease_ms, turn.now_ms + lease_ms}});
}

void GlobalLock::Renew(uint64_t name, Claim& claim, const Turn& turn) const {
  claim.renewed_ms = turn.now_ms;
  for (Peer peer : turn.view->members()) Ask(name, claim, peer, turn);
}

void GlobalLock::OnTell(Peer from, const LockTell& tell, const Turn& turn) {
  const auto found = claims_.find(tell.name);
  if (found == claims_.end()) return;
  Claim& claim = found->second;
  claim.asked.erase(from);
  const LockTell before = std::exchange(claim.answers[from], tell);
  if (claim.then != nullptr) return GrantFirst(turn);
  // The lease has lapsed there, or that node was not waited for.
  if (before.name != tell.name || before.since_ms != tell.since_ms) claim.is_broken = true;
  UpdateHeldUntil(claim, turn);
}

void GlobalLock::OnTick(const Turn& turn) {
  if (claims_.empty()) return;
  for (auto& [name, claim] : claims_) {
    if (turn.now_ms >= claim.renewed_ms + settings_.heartbeat_ms / 2) Renew(name, claim, turn);
    if (claim.then == nullptr) {
      UpdateHeldUntil(claim, turn);
    } else if (!table_.IsFirst(name)) {
      claim.first_since_ms = turn.now_ms;
    } else {
      for (const auto& [peer, answer] : claim.answers) {
        if (!answer.is_drained && !claim.asked.contains(peer)) Ask(name, claim, peer, turn);
      }
    }
  }
  GrantFirst(turn);
}

bool GlobalLock::IsDrained(uint64_t name, const Claim& claim, const Turn& turn) {
  const auto here = table_.Renew(name, turn.now_ms, UINT64_MAX);
  const auto has_drained = [&](Peer peer) {
    const auto answer = claim.answers.find(peer);
    return !IsAwaitedForLock(peer, *turn.view) ||
           (answer != claim.answers.end() && answer->second.is_drained);
  };
  return here.has_value() && here->drained_loops == settings_.loops &&
         std::ranges::all_of(turn.view->members(), has_drained);
}

// REQUIRES: there is a claim
void GlobalLock::GrantFirst(const Turn& turn) {
  auto& [name, claim] = *claims_.begin();
  if (claim.then == nullptr) return;
  const bool is_overdue =
      turn.now_ms >= claim.first_since_ms + kLockDrainMsMax && table_.IsFirst(name);
  if (!is_overdue && !IsDrained(name, claim, turn)) return;
  std::erase_if(claim.answers,
                [&](const auto& each) { return !IsAwaitedForLock(each.first, *turn.view); });
  UpdateHeldUntil(claim, turn);
  std::exchange(claim.then, nullptr)(turn);
}

// A node that has answered counts even if it seems dead now: it may be this one that has stalled.
void GlobalLock::UpdateHeldUntil(Claim& claim, const Turn& turn) {
  for (Peer peer : turn.view->members()) {
    if (IsAwaitedForLock(peer, *turn.view) && !claim.answers.contains(peer)) claim.is_broken = true;
  }
  uint64_t until_ms = claim.is_broken ? 0 : UINT64_MAX;
  for (const auto& [peer, answer] : claim.answers) until_ms = std::min(until_ms, answer.until_ms);
  claim.held_until_ms->store(until_ms);
}

// An idle loop ticks seldom. It follows the table at the end of any turn.
void GlobalLock::WakeLoops(const Turn& turn) const {
  for (uint32_t loop = 0; loop < settings_.loops; ++loop) turn.RunOn(loop, [](const Turn&) {});
}

void GlobalLock::OnAsk(LinkId link, const LockAsk& ask, const Turn& turn) {
  if (ask.lease_ms == 0) {
    table_.End(ask.name);
    return WakeLoops(turn);
  }
  const auto status = table_.Renew(ask.name, turn.arrived_ms,
                                   turn.arrived_ms + std::min(ask.lease_ms, kLockLeaseMsMax));
  if (!status.has_value()) return;
  if (status->is_new) WakeLoops(turn);
  const bool is_drained = status->drained_loops == settings_.loops;
  turn.out->answers.push_back(
      {link, 0, LockTell{ask.name, ask.until_ms, status->since_ms, is_drained}});
}

bool GlobalLock::Follow(size_t running, uint32_t loop) {
  followed_changes_ = table_.changes();
  const auto waiting = static_cast<size_t>(
      std::ranges::count_if(claims_, [](const auto& each) { return each.second.then != nullptr; }));
  if (running > waiting && !Sabotaged(settings_.rules.drain_for_lock))
    return table_.Follow(loop, std::nullopt);
  const bool has_own = !claims_.empty() && !Sabotaged(settings_.rules.lock_in_order);
  return table_.Follow(loop, has_own ? claims_.begin()->first : UINT64_MAX);
}

}  // namespace kindred
