#include "maintenance/catch_up.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace kindred {
namespace {

// Fewer keys are mended before a comparison has read much.
constexpr size_t kManyMissedKeys = 100;
constexpr size_t kStreamedMissedKeys = 10'000;
constexpr uint64_t kTellCatchingUpMs = 100;
constexpr uint32_t kPauseDoublingsMax = 8;  // of a heartbeat's interval

bool MayBeMended(const ClusterView& view, Peer peer) {
  return view.TakesCopies(peer) && !view.refuses_writes(peer);
}

}  // namespace

CatchUp::CatchUp(const Settings& settings, const TimeoutExtension& timeout_extension,
                 Changes& changes)
    : settings_(settings), timeout_extension_(timeout_extension), changes_(changes) {}

void CatchUp::OnCatchingUp(uint64_t now_ms) { mended_until_ms_ = now_ms + 3 * kTellCatchingUpMs; }

void CatchUp::OnTick(const Turn& turn) {
  const ClusterView& view = *turn.view;
  if (turn.now_ms >= mended_until_ms_) mended_until_ms_ = 0;
  changes_.missed_writes().QuietMs(turn.now_ms);  // dates what was missed since the last tick
  if (turn.now_ms >= sweep_at_ms_ + timeout_extension_.MoreMs(turn.now_ms) &&
      !Sabotaged(settings_.rules.repair_misses)) {
    sweep_at_ms_ = turn.now_ms + settings_.request_timeout_ms;
    changes_.SweepUnanswered();
  }
  if (std::exchange(view_version_, view.version()) != view.version()) NoteView(view);
  for (uint32_t vnode = 0; !lost_.empty() && vnode < view.topology().vnode_count(); ++vnode) {
    const auto is_lost = [this](Peer peer) { return lost_.contains(peer); };
    if (std::ranges::any_of(view.ReplicasOf(vnode), is_lost)) WantAllReplicas(vnode, view);
  }
  lost_.clear();
  TakeMissedVnodes(view);
  std::erase_if(plans_, [&](const auto& each) { return !is_on() || !view.IsMember(each.first); });
}

// A member behind a broken link goes on writing until it has heard of that, so it counts as lost
// once more then.
void CatchUp::NoteView(const ClusterView& view) {
  const auto was_alive = std::exchange(alive_, {}), was_relayed = std::exchange(relayed_, {});
  for (Peer peer : view.members()) {
    if (view.alive(peer)) alive_.insert(peer);
    if (view.IsRelayed(peer)) relayed_.insert(peer);
    const bool is_lost = !view.alive(peer) && was_alive.contains(peer);
    if (is_lost || (view.IsRelayed(peer) && !was_relayed.contains(peer))) lost_.insert(peer);
  }
  // What could not be mended may be now.
  for (auto& [peer, plan] : plans_) {
    if (std::exchange(plan.repeats, 0) != 0) plan.due_ms = 0;
  }
  const uint64_t before = std::exchange(dealt_epoch_, view.dealt_epoch());
  if (before == 0 || before == dealt_epoch_) return;
  for (uint32_t vnode = 0; vnode < view.topology().vnode_count(); ++vnode) {
    WantAllReplicas(vnode, view);
  }
}

void CatchUp::TakeMissedVnodes(const ClusterView& view) {
  MissedWrites& missed = changes_.missed_writes();
  for (Peer peer : missed.peers()) {
    if (is_on() && view.IsMember(peer) && missed.keys_of(peer) > 0) continue;
    for (uint32_t vnode : missed.TakeVnodes(peer)) {
      if (vnode >= view.topology().vnode_count()) continue;  // of a cluster that it has left
      peer == kSelf ? WantAllReplicas(vnode, view) : Want(peer, vnode);
    }
  }
}

void CatchUp::Want(Peer peer, uint32_t vnode) {
  Plan& plan = plans_[peer];
  plan.vnodes.insert(vnode);
  if (std::exchange(plan.repeats, 0) != 0) plan.due_ms = 0;
}

void CatchUp::WantAllReplicas(uint32_t vnode, const ClusterView& view) {
  const ReplicaSet& replicas = view.ReplicasOf(vnode);
  if (!replicas.Has(kSelf)) return;
  for (Peer peer : replicas) {
    if (peer != kSelf) Want(peer, vnode);
  }
}

std::vector<std::string> CatchUp::TakeKeys(size_t most, absl::FunctionRef<uint64_t()> stored,
                                           const Turn& turn) {
  const ClusterView& view = *turn.view;
  MissedWrites& missed = changes_.missed_writes();
  const bool tells = turn.now_ms >= tell_at_ms_;
  std::vector<std::string> keys;
  for (Peer peer : missed.peers()) {
    if (!is_on() || !view.TakesCopies(peer)) continue;
    // Each primary knows only of its own writes.
    const bool streams = tells && missed.keys_of(peer) >= kStreamedMissedKeys &&
                         IsWorthStreaming(missed.keys_of(peer) * (view.replicas() - 1), stored());
    const SyncState& sync_state = view.sync_state(peer);
    if (streams || (peer != kSelf && sync_state.is_backlogged && sync_state.is_repairing)) {
      for (uint32_t vnode : missed.TakeVnodes(peer)) Want(peer, vnode);
    }
    if (MayBeMended(view, peer)) {
      std::ranges::move(missed.TakeKeys(peer, most - keys.size()), std::back_inserter(keys));
    }
    // Also a node that has just started, and takes no writes yet: it begins to compare at once.
    if (!tells || peer == kSelf || missed.keys_of(peer) < kManyMissedKeys) continue;
    tell_at_ms_ = turn.now_ms + kTellCatchingUpMs;
    turn.out->sends.push_back({peer, 0, CatchingUp{}});
  }
  return keys;
}

void CatchUp::StartComparisons(AntiEntropy& anti_entropy, const Turn& turn) {
  for (auto& [peer, plan] : plans_) {
    if (plan.vnodes.empty() || !MayBeMended(*turn.view, peer)) continue;
    if (plan.due_ms == 0) plan.due_ms = turn.now_ms + (settings_.heartbeat_ms << plan.repeats);
    if (turn.now_ms < plan.due_ms) continue;
    anti_entropy.CompareWith(peer, std::exchange(plan.vnodes, {}));
    plan.due_ms = 0;
    plan.repeats = std::min(plan.repeats + 1, kPauseDoublingsMax);
  }
}

void CatchUp::OnLinkDown(Peer peer) {
  if (unlinked_.insert(peer).second) lost_.insert(peer);
}

void CatchUp::OnDifference(Peer peer, uint32_t vnode) { plans_[peer].vnodes.insert(vnode); }

}  // namespace kindred
