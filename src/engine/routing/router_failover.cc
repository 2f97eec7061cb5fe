// What a router does when no answer comes: a link breaks, a node is silent, or time is up.
#include <algorithm>
#include <vector>

#include "routing/router.h"

namespace kindred {
namespace {

// A job with more may keep its primary from answering for a while.
constexpr size_t kQuickKeysMax = 256;
constexpr size_t kQuickBytesMax = size_t{256} << 10;

bool MayTakeLong(const Commands& commands) {
  const bool copies = commands.list.size() == 1 && MakesCollection(*commands.list.front().row);
  return copies || commands.keys.size() > kQuickKeysMax ||
         commands.ArgumentBytes() > kQuickBytesMax;
}

}  // namespace

// The live replica that comes first, but for the one that has the command; that one if there is no
// other.
Peer Router::NextPrimary(uint32_t vnode, Peer has_it, const Turn& turn) const {
  const ClusterView& view = *turn.view;
  for (Peer peer : view.AliveOf(view.ReplicasOf(vnode))) {
    const bool may_run = view.link_up(peer) && !view.IsFilling(peer) && !view.refuses_writes(peer);
    if (may_run && peer != has_it && !IsSilent(peer, turn)) return peer;
  }
  return has_it;
}

// Such a node is passed over until it is heard from, or is suspected anyway.
bool Router::IsSilent(Peer peer, const Turn& turn) const {
  if (silent_ms_.empty()) return false;
  const auto found = silent_ms_.find(peer);
  return found != silent_ms_.end() && parts_.timings.heard_ms(peer) < found->second &&
         turn.now_ms < found->second + parts_.settings.suspect_after_ms;
}

// Whether the node that was sent a command has been silent for so long that the next one should get
// it. It is asked in between: a node that is only slow, for its disk or for all it has to do,
// answers.
bool Router::HasFallenSilent(Peer target, uint64_t sent_ms, bool may_retry, const Turn& turn) {
  if (!turn.view->alive(target)) return true;
  // It may be sent, or store, something large.
  if (parts_.timeout_extension.MoreMs(turn.now_ms) > 0) return false;
  const Settings& settings = parts_.settings;
  const uint64_t heard_ms = std::max(sent_ms, parts_.timings.heard_ms(target));
  const uint64_t away_ms = turn.view->round_trip_ms(target);
  if (turn.now_ms >= heard_ms + away_ms + settings.hedge_ms_max) parts_.timings.Probe(target, turn);
  const uint64_t silence_ms =
      2 * away_ms + std::max(2 * settings.hedge_ms_max, settings.suspect_after_ms / 3);
  return turn.now_ms >= heard_ms + silence_ms || (IsSilent(target, turn) && may_retry);
}

// A second primary would only contend with one that is at work.
bool Router::HasFallenSilent(const Routed& routed, const Turn& turn) {
  return HasFallenSilent(routed.target, routed.sent_ms, routed.if_unknown != IfUnknown::kNoRetry,
                         turn) &&
         (!turn.view->alive(routed.target) || !MayTakeLong(*routed.job.commands));
}

// The next replica gets the read as well, unless there is none yet.
void Router::SendReadToNext(Routed& routed, const Turn& turn) {
  // The next one may be in another site, whose majority need not have what this site has.
  if (routed.how.site_replica != kSelf) return End(routed, {Outcome::kNotHere}, turn);
  const Peer next = NextPrimary(routed.job.commands->vnode, routed.runner, turn);
  if (next == routed.runner) return;
  if (next != kSelf) return SendTo(next, routed, turn);
  ++routed.attempt;
  RunHere(routed, turn);
}

void Router::OnSilence(Routed& routed, const Turn& turn) {
  if (!routed.how.writes) return SendReadToNext(routed, turn);
  if (routed.if_unknown == IfUnknown::kNoRetry) return;
  if (NextPrimary(routed.job.commands->vnode, routed.runner, turn) == routed.runner) return;
  if (!IsSilent(routed.target, turn)) silent_ms_[routed.target] = turn.now_ms;
  OnLost(routed, turn);
}

// The attempt that is out may have run, or may still run.
void Router::OnLost(Routed& routed, const Turn& turn) {
  if (routed.if_unknown == IfUnknown::kEnd) return GiveUp(routed, turn);
  NoteUnknown(routed);
  Retry(routed, 0, turn);
}

void Router::NoteUnknown(Routed& routed) {
  if (routed.if_unknown == IfUnknown::kRetry && !std::exchange(routed.recorded.is_retry, true))
    parts_.counters.NoteRetried();
}

void Router::OnDeadline(Routed& routed, const Turn& turn) {
  const bool is_out = routed.place == JobPlace::kForwarded;
  const bool may_be_sent = !routed.how.writes || routed.if_unknown != IfUnknown::kNoRetry;
  const bool may_be_awaited = routed.once.sent != 0 && turn.view->alive(routed.target);
  if ((is_out && !may_be_sent && !may_be_awaited) ||
      !timeouts_.Renew(routed.job, routed.how.writes, turn))
    return GiveUp(routed, turn);
  if (is_out && may_be_sent) OnLost(routed, turn);
}

// A write that was on its way to the peer may have been done: only who is the primary now can tell.
void Router::OnLinkDown(Peer peer, const Turn& turn) {
  std::vector<uint64_t> with_peer;
  for (auto& [id, routed] : routed_) {
    if (routed->place == JobPlace::kForwarded && routed->target == peer) with_peer.push_back(id);
  }
  for (uint64_t id : with_peer) {
    Routed* routed = routed_.Find(id);
    if (routed == nullptr) continue;
    if (!routed->how.writes) {
      End(*routed, {Outcome::kNotHere}, turn);
    } else if (routed->if_unknown != IfUnknown::kNoRetry) {
      OnLost(*routed, turn);
    } else {
      GiveUp(*routed, turn);
    }
  }
}

void Router::OnTick(const Turn& turn) {
  std::vector<uint64_t> ended, late, silent;
  const uint64_t over_ms = turn.now_ms - parts_.timeout_extension.MoreMs(turn.now_ms);
  for (const auto& [id, routed] : routed_) {
    const Job& job = routed->job;
    const bool is_awaited = routed->place == JobPlace::kForwarded && !routed->is_for_peer;
    // This node's primary has given it more time, for a long command.
    const bool is_extended = routed->place == JobPlace::kHere && job.connection != 0 &&
                             job.deadline_ms + parts_.settings.hedge_ms_max <= over_ms;
    if (is_extended ? !timeouts_.MayGoOn(job, routed->how.writes, turn)
                    : timeouts_.IsToEnd(job, routed->how.writes, turn)) {
      ended.push_back(id);
    } else if (routed->place != JobPlace::kHere && job.deadline_ms <= over_ms) {
      late.push_back(id);
    } else if (is_awaited && HasFallenSilent(*routed, turn)) {
      silent.push_back(id);
    }
  }
  for (uint64_t id : silent) {
    if (Routed* routed = routed_.Find(id)) OnSilence(*routed, turn);
  }
  for (uint64_t id : late) {
    Routed* routed = routed_.Find(id);
    if (routed != nullptr && routed->job.deadline_ms <= over_ms) OnDeadline(*routed, turn);
  }
  for (uint64_t id : ended) {
    if (Routed* routed = routed_.Find(id)) GiveUp(*routed, turn);
  }
  absl::erase_if(silent_ms_, [&](const auto& each) { return !IsSilent(each.first, turn); });
  SendReturned(turn);
  site_barrier_.OnTick(turn);
}

}  // namespace kindred
