#include "maintenance/return_tracker.h"

#include <algorithm>
#include <vector>

namespace kindred {
namespace {

// Lettuce, by default, waits up to 30 s between two attempts to connect.
constexpr uint64_t kClientBackoffMs = 35'000;
// Clients keep their connections through a shorter isolation.
constexpr uint64_t kLosesClientsMs = 5000;

}  // namespace

ReturnTracker::ReturnTracker(const Deps& deps)
    : deps_(deps), own_(deps.cluster.view()->sync_state(kSelf)) {}

// After a pause, the answer to this heartbeat may leave before the next tick.
void ReturnTracker::OnHeartbeat(Peer from, const SyncState& theirs, const Turn& turn) {
  if (from == kSelf || !turn.view->IsMember(from)) return;
  deps_.cluster.SetSyncState(from, theirs);
  if (deps_.settings.anti_entropy_ms == 0) return;
  heard_ms_[from] = turn.now_ms;
  NoteAbsence(turn);
  // Otherwise the first node to catch up after a restart of all would lead every vnode.
  if (own_.is_catching_up && !own_.is_isolated &&
      !Sabotaged(deps_.settings.rules.yield_to_earlier)) {
    was_ahead_.try_emplace(from, theirs.IsAheadOf(own_));
    const bool knows_majority = 2 * (was_ahead_.size() + 1) > turn.view->members().size();
    own_.yields = !knows_majority ||
                  std::ranges::any_of(was_ahead_, [](const auto& each) { return each.second; });
  }
  deps_.cluster.SetSyncState(kSelf, own_);
}

void ReturnTracker::OnTick(bool is_idle, const Turn& turn) {
  if (deps_.settings.anti_entropy_ms == 0) return;
  const ClusterView& view = *turn.view;
  if (view.has_single_copies()) own_ = {};
  NoteAbsence(turn);
  if (GetsWrites(turn)) NotePresence(turn);
  if (has_begun_pass_) Advance(is_idle, turn);
  own_.awaits_clients =
      turn.now_ms < awaits_clients_until_ms_ && !Sabotaged(deps_.settings.rules.delay_moved);
  deps_.cluster.SetSyncState(kSelf, own_);

  // The sources of a pass are paced as well.
  const bool is_urgent =
      std::ranges::any_of(view.members(), [&](Peer peer) { return view.IsCatchingUp(peer); });
  deps_.pacer.set_floor(is_urgent ? Pacer::kCatchUpFloor : Pacer::kFloor);
}

bool ReturnTracker::Hears(Peer peer, const Turn& turn) const {
  if (turn.view->responds(peer)) return true;
  const auto heard = heard_ms_.find(peer);
  return heard != heard_ms_.end() && turn.now_ms < heard->second + deps_.settings.suspect_after_ms;
}

bool ReturnTracker::GetsWrites(const Turn& turn) const {
  const ClusterView& view = *turn.view;
  if (!view.alive(kSelf) || view.has_disk_trouble(kSelf)) return false;
  const auto reached = std::ranges::count_if(view.members(), [&](Peer peer) {
    // The links of a new cluster are still coming up.
    const bool is_new = !own_.has_restarted && !heard_ms_.contains(peer) && !view.gone(peer);
    return Hears(peer, turn) || view.IsRelayed(peer) || view.IsVacant(peer) || is_new;
  });
  return 2 * static_cast<size_t>(reached) > view.members().size();
}

void ReturnTracker::NoteAbsence(const Turn& turn) {
  if (present_ms_ == 0 || turn.view->has_single_copies()) present_ms_ = turn.now_ms;
  if (turn.now_ms <= present_ms_ + deps_.settings.suspect_after_ms ||
      Sabotaged(deps_.settings.rules.notice_isolation))
    return;
  own_.is_catching_up = own_.is_isolated = own_.yields = true;
  has_begun_pass_ = false;
  was_ahead_.clear();
}

void ReturnTracker::NotePresence(const Turn& turn) {
  if (own_.is_catching_up && !has_begun_pass_) {
    own_.is_isolated = false;
    own_.is_repairing = true;
    if (own_.has_restarted || turn.now_ms >= present_ms_ + kLosesClientsMs)
      awaits_clients_until_ms_ = turn.now_ms + kClientBackoffMs;
    // While it starts, some members may not send it their writes yet.
    if (!deps_.cluster.stands_down()) BeginPass(turn);
  }
  // Peers wait longer for a node that moves a large value. The extension is read now, because after
  // a pause it would include that pause, for which they do not wait.
  present_ms_ = turn.now_ms + deps_.timeout_extension.MoreMs(turn.now_ms);
}

// The Healer asks for the comparison with a member whose link comes up later.
void ReturnTracker::BeginPass(const Turn& turn) {
  has_begun_pass_ = true;
  compared_.clear();
  repaired_from_.clear();
  deps_.anti_entropy.Restart();
  for (Peer peer : turn.view->members()) {
    if (peer != kSelf && turn.view->link_up(peer)) deps_.anti_entropy.CompareWith(peer);
  }
}

// A vnode whose other replicas are down does not hold up the rest. Those that are catching up
// themselves are awaited, as they may have taken writes without this node before they restarted.
bool ReturnTracker::HasRepaired(const Turn& turn) const {
  if (Sabotaged(deps_.settings.rules.repair_on_return)) return true;
  const ClusterView& view = *turn.view;
  std::vector<Peer> sources(repaired_from_.begin(), repaired_from_.end());
  sources.push_back(kSelf);
  for (uint32_t vnode = 0; vnode < view.topology().vnode_count(); ++vnode) {
    const ReplicaSet& replicas = view.ReplicasOf(vnode);
    if (!replicas.Counts(kSelf) || replicas.IsMajority(sources)) continue;
    const auto is_awaited = [&](Peer peer) {
      if (peer == kSelf || !replicas.Counts(peer) || repaired_from_.contains(peer)) return false;
      const bool is_dialed = !view.link_up(peer) && !view.gone(peer);
      return (is_dialed || Hears(peer, turn)) && !view.IsCutOff(peer);
    };
    if (std::ranges::any_of(replicas, is_awaited)) return false;
  }
  return true;
}

void ReturnTracker::Advance(bool is_idle, const Turn& turn) {
  if (deps_.backlog.holds_pushes) own_.is_backlogged = true;
  if (is_idle) repaired_from_.merge(compared_);
  if (!GetsWrites(turn)) return;  // it may be about to be isolated again
  if (own_.is_repairing) {
    own_.is_repairing = !HasRepaired(turn);
  } else if (!deps_.backlog.holds_return || Sabotaged(deps_.settings.rules.index_on_return)) {
    own_ = {};
    has_begun_pass_ = false;
  }
}

}  // namespace kindred
