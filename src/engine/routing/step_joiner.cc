#include "routing/step_joiner.h"

#include <algorithm>
#include <mutex>

#include "absl/container/inlined_vector.h"
#include "base/check.h"

namespace kindred {
namespace {

// Roots differ while a write is on its way, and a busy vnode may need many tries.
constexpr uint64_t kAskAgainStepMs = 20;
constexpr uint64_t kAskAgainMsMax = 1000;
// Misses in so many vnodes within this time start a sweep, and the next starts no sooner.
constexpr size_t kMissesForSweep = 8;
constexpr uint64_t kSweepEveryMs = 2000;
// The first pass may only make the primaries get their grants, and any may meet a write.
constexpr uint32_t kSweepPasses = 3;
constexpr uint32_t kSweptPerTick = 128;

}  // namespace

StepJoiner::StepJoiner(const Deps& deps) : deps_(deps) {}

Step StepJoiner::Tell(Peer to, uint32_t vnode, const Turn& turn) {
  SLOW_CHECK(deps_.stripes.OfVnode(vnode).mutex().IsHeld());
  const uint64_t holder = deps_.stripes.OfVnode(vnode).grants().Of(vnode).holder;
  const bool holds = holder == deps_.clock.actor();
  if (!holds) deps_.primaries.OfVnode(vnode).WantGrantForReads(vnode, turn);
  return {deps_.changes.StandingFor(to), holder, holds};
}

// This node and all vouching replicas must have granted the vnode to its primary. Any later change
// is then a write of that primary, or is reported by one of these nodes.
bool StepJoiner::Joins(uint32_t vnode, uint64_t step, std::span<const std::pair<Peer, Step>> told,
                       const Turn& turn) {
  SLOW_CHECK(deps_.stripes.OfVnode(vnode).mutex().IsHeld());
  const Peer primary = turn.view->PrimaryOf(vnode);
  const uint64_t holder = deps_.stripes.OfVnode(vnode).grants().Of(vnode).holder;
  bool granted = holder != 0 && (primary != kSelf || holder == deps_.clock.actor());
  absl::InlinedVector<std::pair<Peer, Standing>, 2> standings;
  for (Peer peer : turn.view->VouchersOf(vnode)) {
    const auto its = std::ranges::find(told, peer, &std::pair<Peer, Step>::first);
    if (its == told.end()) return false;
    standings.emplace_back(peer, its->second.standing);
    granted = granted && its->second.holder == holder && (peer != primary || its->second.holds);
  }
  if (!granted) deps_.primaries.OfVnode(vnode).WantGrantForReads(vnode, turn);
  if (!granted && !Sabotaged(deps_.settings.rules.validate_granted)) return false;
  return deps_.generations.Join(vnode, turn.view->version(), standings) == step;
}

std::optional<uint64_t> StepJoiner::RootOf(uint32_t vnode, const Turn& turn) {
  SLOW_CHECK(deps_.stripes.OfVnode(vnode).mutex().IsHeld());
  return deps_.stripes.OfVnode(vnode).RootOf(turn.topology().SlotsOf(vnode));
}

bool StepJoiner::MayAsk(uint32_t vnode, const Turn& turn) const {
  const PeerList& vouchers = turn.view->VouchersOf(vnode);
  return vouchers.size() == 1 && turn.view->link_up(vouchers.front()) &&
         !deps_.generations.IsWhole(vnode);
}

void StepJoiner::WantWhole(uint32_t vnode, const Turn& turn) {
  if (!MayAsk(vnode, turn)) return;
  NoteMiss(vnode, turn);
  AskForRoot(vnode, turn);
}

void StepJoiner::NoteMiss(uint32_t vnode, const Turn& turn) {
  if (turn.now_ms < sweep_.again_ms || deps_.settings.lease_ms == 0) return;
  if (turn.now_ms >= missed_until_ms_) {
    missed_.clear();
    missed_until_ms_ = turn.now_ms + kSweepEveryMs;
  }
  if (std::ranges::count(missed_, vnode) == 0) missed_.push_back(vnode);
  if (missed_.size() < kMissesForSweep) return;
  // Each loop begins elsewhere, and skips what the others have validated.
  sweep_ = {vnode, kSweepPasses * turn.topology().vnode_count(), turn.now_ms + kSweepEveryMs};
}

void StepJoiner::OnTick(const Turn& turn) {
  for (uint32_t i = 0; i < kSweptPerTick && sweep_.left > 0; ++i, --sweep_.left) {
    const uint32_t vnode = sweep_.vnode = (sweep_.vnode + 1) % turn.topology().vnode_count();
    if (!MayAsk(vnode, turn)) continue;
    std::lock_guard lock(deps_.stripes.OfVnode(vnode).mutex());
    AskForRoot(vnode, turn);
  }
}

void StepJoiner::AskForRoot(uint32_t vnode, const Turn& turn) {
  SLOW_CHECK(deps_.stripes.OfVnode(vnode).mutex().IsHeld());
  const PeerList& vouchers = turn.view->VouchersOf(vnode);
  Asked& asked = asked_[vnode];
  if (turn.now_ms < asked.again_ms) return;
  asked.again_ms = turn.now_ms + turn.view->round_trip_ms(vouchers.front()) +
                   std::min(++asked.times * kAskAgainStepMs, kAskAgainMsMax);
  // A write that this node has given up may still reach all others.
  const std::optional<uint64_t> root = RootOf(vnode, turn);
  if (!root.has_value() || deps_.changes.HasAbandoned(vnode)) return;
  asked.id = ++last_id_;
  asked.step = deps_.generations.Of(vnode);
  const uint64_t durable = deps_.stripes.OfVnode(vnode).store().durable();
  const uint64_t below = std::min(deps_.clock.decided(durable).below,
                                  deps_.generations.FinishedBelow(vouchers.front()));
  deps_.generations.OnRootTaken(
      vnode, asked.step, Sabotaged(deps_.settings.rules.settle_finished) ? UINT64_MAX : below);
  turn.out->sends.push_back(
      {vouchers.front(), turn.loop, StepAsk{asked.id, vnode, *root, turn.view->epoch()}});
}

void StepJoiner::OnAsk(Peer from, LinkId link, const StepAsk& ask, const Turn& turn) {
  if (ask.vnode >= turn.topology().vnode_count()) return;
  Stripe& stripe = deps_.stripes.OfVnode(ask.vnode);
  std::lock_guard lock(stripe.mutex());
  StepTell tell{ask.id, ask.vnode};
  if (RootOf(ask.vnode, turn) == ask.root || Sabotaged(deps_.settings.rules.validate_by_roots)) {
    tell.step = Tell(from, ask.vnode, turn);
  }
  turn.out->answers.push_back({link, stripe.store().last_sequence(), tell});
}

void StepJoiner::OnTell(Peer from, const StepTell& tell, const Turn& turn) {
  const auto asked = asked_.find(tell.vnode);
  if (asked == asked_.end() || asked->second.id != tell.id || !tell.step.has_value()) return;
  if (tell.vnode >= turn.topology().vnode_count()) return;
  std::lock_guard lock(deps_.stripes.OfVnode(tell.vnode).mutex());
  const std::pair<Peer, Step> told[] = {{from, *tell.step}};
  if (!Joins(tell.vnode, asked->second.step, told, turn)) return;
  deps_.generations.JoinWhole(tell.vnode, asked->second.step);
  asked->second.times = 0;
}

}  // namespace kindred
