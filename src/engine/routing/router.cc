#include "routing/router.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "primary/full_disk.h"
#include "routing/forward.h"
#include "routing/participant.h"

namespace kindred {

namespace {

// The first retry is at once; each further one waits a step longer.
constexpr uint64_t kRetryStepMs = 5;
constexpr uint64_t kRetryPauseMsMax = 50;
// Among more returned jobs than this a new one waits for the next tick, as all are looked at each
// time.
constexpr size_t kRetriedAtOnceMax = 128;

IfUnknown IfUnknownOf(const Commands& commands) {
  if (!commands.decision.empty()) return IfUnknown::kEnd;
  const auto only_reads = [](const Commands::Command& command) {
    return (command.row->flags & kFlagReadonly) != 0 && command.row->kind != RowKind::kScript;
  };
  return std::ranges::all_of(commands.list, only_reads) ? IfUnknown::kRepeat : IfUnknown::kRetry;
}

// A primary would look for its history under another slot.
bool MayChangeSlot(const Commands& commands, const ClusterState& cluster, const Turn& turn) {
  return !commands.IsLocatedBy(turn.topology()) ||
         std::ranges::any_of(commands.keys,
                             [&](const auto& key) { return cluster.IsDisplaced(key); });
}

}  // namespace

Router::Router(const Deps& deps)
    : deps_(deps),
      timeouts_(deps.settings, deps.cluster, deps.timeout_extension, deps.disk),
      routes_(deps.ids),
      participant_(std::make_unique<Participant>(
          Participant::Deps{deps.settings, deps.stripes, deps.primaries, deps.ids, deps.loader,
                            deps.own_copy, deps.reader},
          [this](Job share, const Turn& turn) { RunForPeer(std::move(share), turn); })) {}
Router::~Router() = default;

void Router::Send(Job&& job, How how, const Turn& turn) {
  CHECK(job.then != nullptr);
  SLOW_CHECK(job.commands->part != nullptr || !job.commands->IsLocatedBy(turn.topology()) ||
             turn.view->CommonVnode(job.commands->keys).has_value());
  job.how = how;
  Dispatch(routes_.Add(std::move(job)), turn);
}

void Router::SendOwn(std::shared_ptr<const Commands> commands, How how, Job::Then then,
                     const Turn& turn) {
  const uint64_t deadline_ms = turn.DeadlineMs(deps_.settings.request_timeout_ms);
  Send({std::move(commands), {}, deadline_ms, 0, std::move(then)}, how, turn);
}

Route& Router::AddForPeer(Job&& job) {
  Route& route = routes_.Add(std::move(job));
  route.is_for_peer = true;
  return route;
}

void Router::RunForPeer(Job&& job, const Turn& turn) { RunHere(AddForPeer(std::move(job)), turn); }

void Router::RelayForPeer(Job&& job, Peer to, const Turn& turn) {
  CHECK(to != kSelf);
  Route& route = AddForPeer(std::move(job));
  if (!turn.view->alive(to)) return End(route, {Outcome::kNotHere}, turn);
  SendTo(to, route, turn);
}

// Its view stays the last one in which it was a member, and that names the next replicas.
Peer Router::PrimaryOf(uint32_t vnode, const ClusterView& view) const {
  if (!deps_.cluster.has_left()) return view.PrimaryOf(vnode);
  PeerList candidates;
  for (uint16_t node : view.topology().NextReplicasOf(vnode)) {
    const Peer peer = view.PeerOfNode(node);
    if (view.alive(peer) && !view.refuses_writes(peer)) candidates.push_back(peer);
  }
  return candidates.empty() ? view.PrimaryOf(vnode) : view.FirstChoiceOf(candidates);
}

std::optional<Peer> Router::DirectPrimaryOf(const Request& request, uint32_t vnode,
                                            const Turn& turn) const {
  const ClusterView& view = *turn.view;
  const Consistency& consistency = *request.consistency;
  const ReplicaSet& replicas = view.ReplicasOf(vnode);
  const bool is_guarded = RecordsCompletions(view) && !consistency.context.has_value() &&
                          !consistency.write.IsLocalQuorum() &&
                          consistency.write.Of(replicas.n()) >= replicas.Majority() &&
                          replicas.IsMajority(view.ReachableOf(replicas));
  if (!is_guarded || turn.now_ms + deps_.settings.hedge_ms_max >= request.deadline_ms) return {};
  const bool anyone = Sabotaged(deps_.settings.rules.first_alive_is_primary);
  const Peer primary = anyone && view.IsReplica(vnode) ? kSelf : PrimaryOf(vnode, view);
  const bool is_direct =
      view.link_up(primary) && !view.IsRelayed(primary) && !IsSilent(primary, turn);
  return is_direct ? std::optional(primary) : std::nullopt;
}

void Router::Adopt(Job&& job, uint64_t id, Peer primary, uint64_t sent_ms) {
  Route& route = routes_.AddAs(id, std::move(job));
  route.place = primary == kSelf ? JobPlace::kHere : JobPlace::kForwarded;
  route.runner = route.target = primary;
  route.sent_ms = sent_ms;
  route.if_unknown = IfUnknown::kRetry;
}

void Router::Dispatch(Route& route, const Turn& turn) {
  const Job& job = route.job;
  const bool is_short = turn.now_ms + deps_.settings.hedge_ms_max >= job.deadline_ms;
  if (is_short && !timeouts_.Renew(route.job, route.job.how.writes, turn) &&
      timeouts_.IsOver(job.deadline_ms, turn)) {
    return Refuse(route, turn);
  }
  if (route.job.attempt.is_retry) {
    if (!RecordsCompletions(*turn.view) || MayChangeSlot(*job.commands, deps_.cluster, turn))
      return Refuse(route, turn);
    route.job.consistency.strict = true;
    route.job.is_plain = false;
  }
  const uint32_t vnode = job.commands->vnode;
  const bool anyone = Sabotaged(deps_.settings.rules.first_alive_is_primary);
  if (job.consistency.write.IsLocalQuorum() && deps_.cluster.has_left()) route.job.is_plain = false;
  const bool is_local = job.SiteToWrite(*turn.view) != nullptr;
  Peer primary = anyone && turn.view->IsReplica(vnode) ? kSelf : PrimaryOf(vnode, *turn.view);
  if (IsSilent(turn.view->FirstHopTo(primary), turn)) primary = NextPrimary(vnode, primary, turn);
  if (is_local) primary = turn.view->LocalPrimaryOf(vnode);
  if (route.job.how.site_replica != kSelf) primary = route.job.how.site_replica;
  const bool guarded = route.job.attempt.is_retry || (!is_local && IsGuarded(route, *turn.view));
  route.if_unknown =
      guarded && RecordsCompletions(*turn.view) ? IfUnknownOf(*job.commands) : IfUnknown::kNoRetry;
  if (route.if_unknown != IfUnknown::kRetry) route.job.attempt = {};
  route.job.once = {};
  if (guarded) NameOnce(route, primary, turn);
  // Nobody is left to delegate it to, and run here it would be confirmed. So its reader begins
  // anew. That may delegate it again at once, and only a second retry comes after a pause.
  if (primary == kSelf && route.job.how.delegates)
    return route.retries < 2 ? Retry(route, 0, turn) : End(route, {Outcome::kNotHere}, turn);
  if (primary == kSelf) return RunHere(route, turn);
  if (turn.view->link_up(turn.view->FirstHopTo(primary))) return SendTo(primary, route, turn);
  const int need = job.WriteNeed(*turn.view);
  const Failure failure =
      route.job.how.confirm ? Failure::ReadTimeout(0, need) : Failure::NoQuorum(0, need);
  End(route, JobResult::Failed(failure), turn);
}

// An unguarded write goes to one node only: nothing would keep two from running it.
bool Router::IsGuarded(const Route& route, const ClusterView& view) const {
  const Consistency& consistency = route.job.consistency;
  if (!route.job.how.writes || consistency.context.has_value()) return false;
  const ReplicaSet& replicas = view.ReplicasOf(route.job.commands->vnode);
  const bool may_use_fallbacks = deps_.settings.hint_bytes_max != 0 &&
                                 consistency.MayWriteSloppily(replicas.n()) &&
                                 !replicas.IsMajority(view.ReachableOf(replicas));
  return (!may_use_fallbacks && consistency.write.Of(replicas.n()) >= replicas.Majority()) ||
         (RecordsCompletions(view) && !route.job.commands->IsBlind());
}

bool Router::RecordsCompletions(const ClusterView& view) const {
  return !view.has_single_copies() && !Sabotaged(deps_.settings.rules.retry_writes);
}

// Any time from before the command is sent is safe. The first attempt at this node's own primary
// needs none, unless it is recorded.
void Router::NameOnce(Route& route, Peer primary, const Turn& turn) {
  const bool is_recorded = route.if_unknown == IfUnknown::kRetry;
  if (primary == kSelf && route.retries == 0 && !is_recorded) return;
  const uint64_t time = route.job.once.sent = deps_.clock.Name(turn.now_ms);
  if (is_recorded && route.job.attempt.empty())
    route.job.attempt.request = {deps_.clock.actor(), time};
  if (is_recorded && !route.job.attempt.is_retry) route.job.attempt.since = time;
}

void Router::RunHere(Route& route, const Turn& turn) {
  SLOW_CHECK(Stripe::Mutex::IsNoneHeld());
  const Job& job = route.job;
  if (job.commands->part != nullptr) {
    route.place = JobPlace::kHere;
    return participant_->Run(job, route.id, turn);
  }
  // Keys that shared a slot when it began, and do not any more.
  if (job.commands->keys.size() > 1 && !turn.view->CommonVnode(job.commands->keys)) {
    return End(route, JobResult::Failed({FailureReason::kTopologyChanging}), turn);
  }
  route.place = JobPlace::kLoading;
  Stripe& stripe = deps_.stripes.OfVnode(job.commands->vnode);
  Primary& primary = deps_.primaries.OfVnode(job.commands->vnode);
  std::lock_guard lock(stripe.mutex());
  const auto later = [&] {
    return [this, id = route.id](const Turn& then) {
      if (Route* loaded = routes_.Find(id)) RunHere(*loaded, then);
    };
  };
  ReplacedKeys replaced(*job.commands);
  // A client's context may leave the version as a sibling. Where a disk is full, a write is weighed
  // against the value.
  const auto takes_outline = [&](size_t key, const Record*) {
    return replaced.Has(key) && !job.consistency.context.has_value() && !deps_.disk.full() &&
           !HasDiskTrouble(*turn.view, turn.view->ReplicasOf(job.commands->vnode));
  };
  const auto held = deps_.loader.FindAllOrDefer(stripe, job.commands->keys, later, takes_outline);
  if (!held.has_value()) return;
  route.place = JobPlace::kHere;
  primary.Run(job, route.id, held->entries(), turn);
}

void Router::SendTo(Peer peer, Route& route, const Turn& turn) {
  CHECK(peer != kSelf);
  route.place = JobPlace::kForwarded;
  route.runner = peer;
  route.target = turn.view->FirstHopTo(peer);
  route.sent_ms = turn.now_ms;
  Forward forward = ForwardOf(route.job, turn);
  forward.id = JobIds::Question(route.id, ++route.sends);
  if (route.target == peer && !route.job.how.delegates) {
    return turn.out->sends.push_back({peer, turn.loop, std::move(forward)});
  }
  const uint64_t to = turn.view->NumberOf(route.job.how.delegates ? route.target : peer);
  turn.out->sends.push_back({route.target, turn.loop, Relayed<Forward>{to, std::move(forward)}});
}

void Router::OnForwarded(Forwarded&& forwarded, const Failure& failure, const Turn& turn) {
  Route* route = routes_.Find(JobIds::OfQuestion(forwarded.id));
  if (route == nullptr) return;
  const bool is_back = forwarded.outcome == Outcome::kNotHere;
  if (is_back && !deps_.clock.Hear(forwarded.clock, turn.now_ms)) return;
  const bool is_latest = forwarded.id == JobIds::Question(route->id, route->sends);
  JobResult result = ResultOf(route->job, std::move(forwarded), failure);
  if (route->job.attempt.is_retry && result.outcome == Outcome::kDone &&
      Sabotaged(deps_.settings.rules.ignore_unrecorded))
    result.is_recorded = true;
  // Any attempt's answer will do for a read, too. One that takes long would never get the last
  // one's.
  const bool only_reads = !route->job.how.writes || route->if_unknown == IfUnknown::kRepeat;
  const bool is_final =
      (result.is_recorded && !is_back) || (only_reads && result.outcome == Outcome::kDone);
  if (is_final || (route->place == JobPlace::kForwarded && is_latest)) {
    route->is_for_peer ? End(*route, std::move(result), turn)
                       : OnRan(*route, std::move(result), turn);
  }
}

void Router::OnHandover(Outbox::Handover handover, const Turn& turn) {
  Route* route = routes_.Find(handover.request);
  if (route == nullptr) return participant_->OnHandover(std::move(handover), turn);
  JobResult result = JobResult::Of(std::move(handover));
  if (!route->is_for_peer) return OnRan(*route, std::move(result), turn);
  End(*route, std::move(result), turn);
}

void Router::OnRan(Route& route, JobResult&& result, const Turn& turn) {
  CHECK(!route.is_for_peer);
  if (MayFindQuorum(route, result, turn)) {
    if (result.outcome == Outcome::kUnknown) NoteUnknown(route);
    CHECK(result.outcome == Outcome::kRefused || route.MayRunTwice());
    return Retry(route, 0, turn);
  }
  if (result.outcome != Outcome::kNotHere) return End(route, std::move(result), turn);
  // Other replicas may have the history, or an earlier attempt may yet be answered.
  if (result.failure.reason == FailureReason::kLacksHistory) {
    if (route.lacks_history_since_ms == 0) route.lacks_history_since_ms = turn.now_ms;
    if (timeouts_.IsOver(route.lacks_history_since_ms + turn.timeout_ms, turn))
      return End(route, JobResult::Failed({FailureReason::kReplyLost}), turn);
  }
  if (result.failure.reason == FailureReason::kNeedsAllSites &&
      std::exchange(route.job.is_plain, false))
    route.job.ExplainNoQuorum(*turn.view);
  // The target may be in a later epoch, which this node will learn soon.
  const uint64_t epoch = turn.view->dealt_epoch();
  const bool is_behind = result.failure.epoch > epoch || deps_.cluster.is_replaced();
  Retry(route, is_behind ? epoch : 0, turn);
}

// A primary had a full queue, or lacked a quorum that this node reaches: it was overtaken, or slow,
// or its links are just coming up. Shortly before the last deadline a retry would only turn
// "nothing was done" into "unknown".
bool Router::MayFindQuorum(const Route& route, const JobResult& result, const Turn& turn) const {
  const bool may_repeat = !route.job.how.writes || route.if_unknown == IfUnknown::kRepeat ||
                          route.if_unknown == IfUnknown::kRetry;
  const bool has_failed =
      result.outcome == Outcome::kRefused || (result.outcome == Outcome::kUnknown && may_repeat);
  if (!has_failed || result.is_recorded || result.failure.reason == FailureReason::kInDoubt)
    return false;
  if (!result.failure.lacks_quorum() && result.failure.reason != FailureReason::kQueueFull)
    return false;
  const Job& job = route.job;
  const ReplicaSet* const site = job.SiteToWrite(*turn.view);
  const ReplicaSet& replicas = site != nullptr ? *site : turn.view->ReplicasOf(job.commands->vnode);
  const uint32_t need = std::max(job.consistency.write.Of(replicas.n()), replicas.Majority());
  const bool has_time = turn.now_ms + deps_.settings.hedge_ms_max < job.deadline_ms;
  return replicas.SufficeToKeep(turn.view->ReachableOf(replicas), need) &&
         (has_time || timeouts_.MayGoOn(job, route.job.how.writes, turn));
}

// REQUIRES: each node that was sent it has said that it has not done it, and will not; or
// a second run does no harm.
void Router::Retry(Route& route, uint64_t outdated_epoch, const Turn& turn) {
  route.place = JobPlace::kReturned;
  route.job.once = {};
  route.outdated_epoch = outdated_epoch;
  route.due_ms = turn.now_ms + std::min(kRetryStepMs * route.retries++, kRetryPauseMsMax);
  returned_.insert(route.id);
  if (returned_.size() <= kRetriedAtOnceMax) SendReturned(turn);
}

void Router::SendReturned(const Turn& turn) {
  // A node that has left never installs the epoch without it.
  const uint64_t epoch = turn.view->dealt_epoch() + (deps_.cluster.has_left() ? 1 : 0);
  std::vector<uint64_t> ready;
  for (const uint64_t id : returned_) {
    const Route& route = routes_.At(id);
    SLOW_CHECK(route.place == JobPlace::kReturned);
    if (route.outdated_epoch != epoch && route.due_ms <= turn.now_ms) ready.push_back(id);
  }
  for (const uint64_t id : ready) {
    if (returned_.erase(id) != 0) Dispatch(routes_.At(id), turn);
  }
}

void Router::Refuse(Route& route, const Turn& turn) {
  const Job& job = route.job;
  const Failure failure = route.job.how.writes ? Failure::NoQuorum(0, job.WriteNeed(*turn.view))
                                               : Failure::ReadTimeout(0, job.ReadNeed(*turn.view));
  End(route, JobResult::Failed(failure), turn);
}

void Router::GiveUp(Route& route, const Turn& turn) {
  const bool is_out = route.place != JobPlace::kLoading && route.place != JobPlace::kReturned;
  if (!route.job.how.writes || !is_out) return Refuse(route, turn);
  const Job& job = route.job;
  End(route, JobResult::Failed(Failure::WriteTimeout(0, job.WriteNeed(*turn.view))), turn);
}

void Router::End(Route& route, JobResult&& result, const Turn& turn) {
  // That the last attempt has done nothing says nothing of the others.
  if (route.job.attempt.is_retry && !route.is_for_peer && !result.is_recorded &&
      result.outcome != Outcome::kUnknown) {
    result = JobResult::Failed(Failure::WriteTimeout(0, route.job.WriteNeed(*turn.view)));
  }
  if (route.if_unknown == IfUnknown::kRepeat && result.outcome == Outcome::kUnknown) {
    result = JobResult::Failed(Failure::ReadTimeout(0, route.job.WriteNeed(*turn.view)));
  }
  if (route.place == JobPlace::kReturned) returned_.erase(route.id);
  if (route.job.how.when_durable && result.after > deps_.store.durable()) {
    route.place = JobPlace::kSyncing;
    const uint64_t after = std::exchange(result.after, 0);
    const auto end = [this, id = route.id, result](const Turn& then) {
      if (Route* synced = routes_.Find(id)) End(*synced, JobResult(result), then);
    };
    return deps_.waits.UntilDurable(after, end, turn);
  }
  const auto ended = routes_.Take(route.id);
  if (result.group_time != 0 && !ended->is_for_peer && ended->job.commands->decision.empty())
    return EndWhenShown(std::move(ended->job), std::move(result), turn);
  ended->job.then(std::move(result), turn);
}

void Router::EndWhenShown(Job&& job, JobResult&& result, const Turn& turn) {
  const SiteGroup group{job.commands->keys.front(), std::exchange(result.group_time, 0)};
  auto end = [then = std::move(job.then), result = std::move(result)](const Turn& later) mutable {
    then(std::move(result), later);
  };
  AwaitSite(deps_.rounds, {&group, 1}, turn.DeadlineMs(deps_.settings.request_timeout_ms),
            std::move(end), turn);
}

}  // namespace kindred
