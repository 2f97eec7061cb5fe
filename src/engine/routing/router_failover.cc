// What a router does when no answer comes: a link breaks, a node is silent, or time is up.
#include <algorithm>
#include <vector>

#include "base/check.h"
#include "base/number.h"
#include "request/part.h"
#include "routing/router.h"

namespace kindred {
namespace {

// A job with more may keep its primary from answering for a while.
constexpr size_t kQuickKeysMax = 256;
constexpr size_t kQuickSharesMax = 16;
constexpr size_t kQuickBytesMax = size_t{256} << 10;

// It may change most pages of a large collection, however short it is.
bool MayRemoveMany(const Commands::Command& command) {
  constexpr int64_t kQuickPopsMax = 4096;
  const std::string_view name = command.row->name;
  const Args args = command.args.args();
  const bool pops = name == "spop" || name == "zmpop" || name.starts_with("zpop");
  return name.starts_with("zremrange") ||
         (pops && args.size() > 2 && ParseInt64(args.back()).value_or(0) > kQuickPopsMax);
}

bool MayTakeLong(const Commands& commands) {
  if (const auto& part = commands.part) {
    size_t keys = 0;
    for (const Share& share : part->shares) keys += share.keys.size();
    return part->shares.size() > kQuickSharesMax || keys >= kQuickKeysMax;
  }
  const bool writes_many_pages =
      commands.list.size() == 1 &&
      (MakesCollection(*commands.list.front().row) || MayRemoveMany(commands.list.front()));
  return writes_many_pages || commands.keys.size() > kQuickKeysMax ||
         commands.ArgumentBytes() > kQuickBytesMax;
}

}  // namespace

// The first live replica other than `has_it`, which was sent the command; `has_it` if there is
// none.
Peer Router::NextPrimary(uint32_t vnode, Peer has_it, const Turn& turn) const {
  const ClusterView& view = *turn.view;
  PeerList candidates;
  for (Peer peer : view.AliveOf(view.ReplicasOf(vnode))) {
    const bool may_run = view.link_up(peer) && !view.IsFilling(peer) && !view.refuses_writes(peer);
    if (may_run && peer != has_it && !IsSilent(peer, turn)) candidates.push_back(peer);
  }
  return candidates.empty() ? has_it : view.FirstChoiceOf(candidates);
}

// Such a node is passed over until it is heard from, or is suspected anyway.
bool Router::IsSilent(Peer peer, const Turn& turn) const {
  if (silent_ms_.empty()) return false;
  const auto found = silent_ms_.find(peer);
  return found != silent_ms_.end() && deps_.timings.heard_ms(peer) < found->second &&
         turn.now_ms < found->second + deps_.settings.suspect_after_ms;
}

// Whether the target has been silent for long enough to fail over. It is probed meanwhile, and a
// node that is only busy or has a slow disk answers the probe.
bool Router::HasFallenSilent(Peer target, uint64_t sent_ms, bool may_retry, const Turn& turn) {
  if (!turn.view->alive(target)) return true;
  // It may be sent, or store, something large.
  if (deps_.timeout_extension.MoreMs(turn.now_ms) > 0) return false;
  const Settings& settings = deps_.settings;
  const uint64_t heard_ms = std::max(sent_ms, deps_.timings.heard_ms(target));
  const uint64_t away_ms = turn.view->round_trip_ms(target);
  if (turn.now_ms >= heard_ms + away_ms + settings.hedge_ms_max) deps_.timings.Probe(target, turn);
  const uint64_t silence_ms =
      2 * away_ms + std::max(2 * settings.hedge_ms_max, settings.suspect_after_ms / 3);
  return turn.now_ms >= heard_ms + silence_ms || (IsSilent(target, turn) && may_retry);
}

// A second primary would only contend with one that is at work.
bool Router::HasFallenSilent(const Route& route, const Turn& turn) {
  return HasFallenSilent(route.target, route.sent_ms, route.if_unknown != IfUnknown::kNoRetry,
                         turn) &&
         (!turn.view->alive(route.target) || !MayTakeLong(*route.job.commands) ||
          Sabotaged(deps_.settings.rules.await_busy_primary));
}

// The next replica gets the read as well, unless there is none yet.
void Router::SendReadToNext(Route& route, const Turn& turn) {
  // The next one may be in another site, whose majority need not have what this site has.
  if (route.job.how.site_replica != kSelf) return End(route, {Outcome::kNotHere}, turn);
  const Peer next = NextPrimary(route.job.commands->vnode, route.runner, turn);
  if (next == route.runner) return;
  if (next != kSelf) return SendTo(next, route, turn);
  // Run here, a delegated read would be confirmed. Its reader begins anew instead.
  if (route.job.how.delegates) return End(route, {Outcome::kNotHere}, turn);
  ++route.sends;
  RunHere(route, turn);
}

void Router::OnSilence(Route& route, const Turn& turn) {
  if (!route.job.how.writes) return SendReadToNext(route, turn);
  if (route.if_unknown == IfUnknown::kNoRetry) return;
  if (NextPrimary(route.job.commands->vnode, route.runner, turn) == route.runner) return;
  if (!IsSilent(route.target, turn)) silent_ms_[route.target] = turn.now_ms;
  OnLost(route, turn);
}

// The attempt that is out may have run, or may still run.
void Router::OnLost(Route& route, const Turn& turn) {
  if (route.if_unknown == IfUnknown::kEnd) return GiveUp(route, turn);
  NoteUnknown(route);
  CHECK(route.MayRunTwice());
  Retry(route, 0, turn);
}

void Router::NoteUnknown(Route& route) {
  if (route.if_unknown == IfUnknown::kRetry && !std::exchange(route.job.attempt.is_retry, true))
    deps_.counters.NoteRetried();
}

void Router::OnDeadline(Route& route, const Turn& turn) {
  const bool is_out = route.place == JobPlace::kForwarded;
  const bool may_be_sent = !route.job.how.writes || route.if_unknown != IfUnknown::kNoRetry;
  const bool may_be_awaited = route.job.once.sent != 0 && turn.view->alive(route.target);
  if ((is_out && !may_be_sent && !may_be_awaited) ||
      !timeouts_.Renew(route.job, route.job.how.writes, turn))
    return GiveUp(route, turn);
  if (is_out && may_be_sent) OnLost(route, turn);
}

// A write in flight to the peer may have been applied. Only the current primary can tell.
void Router::OnLinkDown(Peer peer, const Turn& turn) {
  std::vector<uint64_t> with_peer;
  for (auto& [id, route] : routes_) {
    if (route->place == JobPlace::kForwarded && route->target == peer) with_peer.push_back(id);
  }
  for (uint64_t id : with_peer) {
    Route* route = routes_.Find(id);
    if (route == nullptr) continue;
    if (!route->job.how.writes) {
      End(*route, {Outcome::kNotHere}, turn);
    } else if (route->if_unknown != IfUnknown::kNoRetry) {
      OnLost(*route, turn);
    } else {
      GiveUp(*route, turn);
    }
  }
}

void Router::OnTick(const Turn& turn) {
  std::vector<uint64_t> ended, late, silent;
  const uint64_t over_ms = turn.now_ms - deps_.timeout_extension.MoreMs(turn.now_ms);
  routes_.ForNextSlice([&](uint64_t id, const Route& route) {
    const Job& job = route.job;
    const bool is_awaited = route.place == JobPlace::kForwarded && !route.is_for_peer;
    // This node's primary has given it more time, for a long command.
    const bool is_extended = route.place == JobPlace::kHere && job.connection != 0 &&
                             job.deadline_ms + deps_.settings.hedge_ms_max <= over_ms;
    if (is_extended ? !timeouts_.MayGoOn(job, route.job.how.writes, turn)
                    : timeouts_.IsToEnd(job, route.job.how.writes, turn)) {
      ended.push_back(id);
    } else if (route.place != JobPlace::kHere && job.deadline_ms <= over_ms) {
      late.push_back(id);
    } else if (is_awaited && HasFallenSilent(route, turn)) {
      silent.push_back(id);
    }
  });
  for (uint64_t id : silent) {
    if (Route* route = routes_.Find(id)) OnSilence(*route, turn);
  }
  for (uint64_t id : late) {
    Route* route = routes_.Find(id);
    if (route != nullptr && route->job.deadline_ms <= over_ms) OnDeadline(*route, turn);
  }
  for (uint64_t id : ended) {
    if (Route* route = routes_.Find(id)) GiveUp(*route, turn);
  }
  absl::erase_if(silent_ms_, [&](const auto& each) { return !IsSilent(each.first, turn); });
  SendReturned(turn);
}

}  // namespace kindred
