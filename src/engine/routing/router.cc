#include "routing/router.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "routing/forward.h"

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

Router::Router(const Parts& parts)
    : parts_(parts),
      timeouts_(parts.settings, parts.cluster, parts.timeout_extension, parts.disk),
      routed_(parts.ids),
      site_barrier_(parts.stripes, parts.loader, parts.ids) {}
Router::~Router() = default;

void Router::Send(Job&& job, How how, const Turn& turn) {
  Route(routed_.Add(std::move(job), how), turn);
}

void Router::SendOwn(std::shared_ptr<const Commands> commands, How how, Job::Then then,
                     const Turn& turn) {
  const uint64_t deadline_ms = turn.DeadlineMs(parts_.settings.request_timeout_ms);
  Send({std::move(commands), {}, deadline_ms, 0, std::move(then)}, how, turn);
}

Router::Routed& Router::AddForPeer(Job&& job, const PeerAttempt& forward) {
  Routed& routed =
      routed_.Add(std::move(job), How{.writes = !forward.confirm, .confirm = forward.confirm});
  routed.is_for_peer = true;
  routed.once = forward.once;
  routed.recorded = forward.attempt;
  routed.undone = forward.undone;
  return routed;
}

void Router::RunForPeer(Job&& job, const PeerAttempt& forward, const Turn& turn) {
  RunHere(AddForPeer(std::move(job), forward), turn);
}

void Router::RelayForPeer(Job&& job, const PeerAttempt& forward, Peer to, const Turn& turn) {
  Routed& routed = AddForPeer(std::move(job), forward);
  if (!turn.view->alive(to)) return End(routed, {Outcome::kNotHere}, turn);
  SendTo(to, routed, turn);
}

// Its view stays the last one in which it was a member, and that names the next replicas.
Peer Router::PrimaryOf(uint32_t vnode, const ClusterView& view) const {
  if (!parts_.cluster.has_left()) return view.PrimaryOf(vnode);
  for (uint16_t node : view.topology().NextReplicasOf(vnode)) {
    const Peer peer = view.PeerOfNode(node);
    if (view.alive(peer) && !view.refuses_writes(peer)) return peer;
  }
  return view.PrimaryOf(vnode);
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
  if (!is_guarded || turn.now_ms + parts_.settings.hedge_ms_max >= request.deadline_ms) return {};
  const bool anyone = !parts_.settings.rules.first_alive_is_primary;
  const Peer primary = anyone && view.IsReplica(vnode) ? kSelf : PrimaryOf(vnode, view);
  const bool is_direct =
      view.link_up(primary) && !view.IsRelayed(primary) && !IsSilent(primary, turn);
  return is_direct ? std::optional(primary) : std::nullopt;
}

void Router::Adopt(Job&& job, const FirstAttempt& first) {
  Routed& routed = routed_.AddAs(first.id, std::move(job), How());
  routed.place = first.primary == kSelf ? JobPlace::kHere : JobPlace::kForwarded;
  routed.runner = routed.target = first.primary;
  routed.sent_ms = first.sent_ms;
  routed.once.sent = first.attempt.since;
  routed.undone = first.undone;
  routed.if_unknown = IfUnknown::kRetry;
  routed.recorded = first.attempt;
}

void Router::Route(Routed& routed, const Turn& turn) {
  const Job& job = routed.job;
  const bool is_short = turn.now_ms + parts_.settings.hedge_ms_max >= job.deadline_ms;
  if (is_short && !timeouts_.Renew(routed.job, routed.how.writes, turn) &&
      timeouts_.IsOver(job.deadline_ms, turn)) {
    return Refuse(routed, turn);
  }
  if (routed.recorded.is_retry) {
    if (!RecordsCompletions(*turn.view) || MayChangeSlot(*job.commands, parts_.cluster, turn))
      return Refuse(routed, turn);
    routed.job.consistency.strict = true;
    routed.job.is_plain = false;
  }
  const uint32_t vnode = job.commands->vnode;
  const bool anyone = !parts_.settings.rules.first_alive_is_primary;
  if (job.consistency.write.IsLocalQuorum() && parts_.cluster.has_left())
    routed.job.is_plain = false;
  const bool is_local = job.SiteToWrite(*turn.view) != nullptr;
  Peer primary = anyone && turn.view->IsReplica(vnode) ? kSelf : PrimaryOf(vnode, *turn.view);
  if (IsSilent(turn.view->FirstHopTo(primary), turn)) primary = NextPrimary(vnode, primary, turn);
  if (is_local) primary = turn.view->LocalPrimaryOf(vnode);
  if (routed.how.site_replica != kSelf) primary = routed.how.site_replica;
  const bool guarded = routed.recorded.is_retry || (!is_local && IsGuarded(routed, *turn.view));
  routed.if_unknown =
      guarded && RecordsCompletions(*turn.view) ? IfUnknownOf(*job.commands) : IfUnknown::kNoRetry;
  if (routed.if_unknown != IfUnknown::kRetry) routed.recorded = {};
  routed.once = {};
  if (guarded) NameOnce(routed, primary, turn);
  // Nobody is left to delegate it to, and run here it would be confirmed. So its reader begins
  // anew. That may delegate it again at once, and only a second retry comes after a pause.
  if (primary == kSelf && routed.how.delegates)
    return routed.retries < 2 ? Retry(routed, 0, turn) : End(routed, {Outcome::kNotHere}, turn);
  if (primary == kSelf) return RunHere(routed, turn);
  if (turn.view->link_up(turn.view->FirstHopTo(primary))) return SendTo(primary, routed, turn);
  const int need = job.WriteNeed(*turn.view);
  const Failure failure =
      routed.how.confirm ? Failure::ReadTimeout(0, need) : Failure::NoQuorum(0, need);
  End(routed, JobResult::Failed(failure), turn);
}

// An unguarded write goes to one node only: nothing would keep two from running it.
bool Router::IsGuarded(const Routed& routed, const ClusterView& view) const {
  const Consistency& consistency = routed.job.consistency;
  if (!routed.how.writes || consistency.context.has_value()) return false;
  const ReplicaSet& replicas = view.ReplicasOf(routed.job.commands->vnode);
  const bool others_may_stand_in = parts_.settings.hint_bytes_max != 0 && !consistency.strict &&
                                   !replicas.IsMajority(view.ReachableOf(replicas));
  return (!others_may_stand_in && consistency.write.Of(replicas.n()) >= replicas.Majority()) ||
         (RecordsCompletions(view) && !routed.job.commands->IsBlind());
}

bool Router::RecordsCompletions(const ClusterView& view) const {
  return !view.has_single_copies() && parts_.settings.rules.retry_writes;
}

// Any time from before the command is sent is safe. The first attempt at this node's own primary
// needs none, unless it is recorded.
void Router::NameOnce(Routed& routed, Peer primary, const Turn& turn) {
  const bool is_recorded = routed.if_unknown == IfUnknown::kRetry;
  if (primary == kSelf && routed.retries == 0 && !is_recorded) return;
  const uint64_t time = routed.once.sent = parts_.clock.Name(turn.now_ms);
  if (is_recorded && routed.recorded.empty())
    routed.recorded.request = {parts_.clock.actor(), time};
  if (is_recorded && !routed.recorded.is_retry) routed.recorded.since = time;
}

void Router::RunHere(Routed& routed, const Turn& turn) {
  const Job& job = routed.job;
  // Keys that shared a slot when it began, and do not any more.
  if (job.commands->keys.size() > 1 && !turn.view->CommonVnode(job.commands->keys)) {
    return End(routed, JobResult::Failed({FailureReason::kTopologyChanging}), turn);
  }
  routed.place = JobPlace::kLoading;
  Stripe& stripe = parts_.stripes.OfVnode(job.commands->vnode);
  Primary& primary = parts_.primaries.OfVnode(job.commands->vnode);
  std::lock_guard lock(stripe.mutex());
  const auto held = parts_.loader.FindAllOrDefer(stripe, job.commands->keys, [&] {
    return [this, id = routed.id](const Turn& then) {
      if (Routed* loaded = routed_.Find(id)) RunHere(*loaded, then);
    };
  });
  if (!held.has_value()) return;
  routed.place = JobPlace::kHere;
  auto operation = std::make_shared<Operation>();
  operation->loop = turn.loop;
  operation->request = routed.id;
  operation->sender = job.sender;
  operation->commands = job.commands;
  operation->need = routed.how.confirm ? 1 : static_cast<uint32_t>(job.WriteNeed(*turn.view));
  if (job.consistency.write.IsLocalQuorum() && !routed.how.confirm) {
    const Rules& rules = parts_.settings.rules;
    operation->is_local = (routed.once.sent == 0 && job.SiteToWrite(*turn.view) != nullptr) ||
                          (!rules.local_plain_only && job.commands->keys.size() == 1);
    operation->awaits_site = !operation->is_local && rules.await_site;
  }
  operation->confirm = routed.how.confirm;
  operation->strict = job.consistency.strict;
  if (!routed.how.confirm) operation->context = job.consistency.context;
  operation->deadline_ms = job.deadline_ms;
  operation->once = routed.once;
  operation->undone = routed.undone;
  operation->attempt = routed.recorded;
  operation->writer = job.writer;
  operation->entries = held->entries();
  primary.Run(std::move(operation), turn);
}

void Router::SendTo(Peer peer, Routed& routed, const Turn& turn) {
  routed.place = JobPlace::kForwarded;
  routed.runner = peer;
  routed.target = turn.view->FirstHopTo(peer);
  routed.sent_ms = turn.now_ms;
  Forward forward = ForwardOf(routed.job, turn.now_ms);
  forward.id = JobIds::Question(routed.id, ++routed.attempt);
  forward.once = routed.once;
  forward.attempt = routed.recorded;
  forward.confirm = routed.how.confirm;
  forward.is_segment = routed.job.commands->is_segment;
  if (turn.view->peer_version() < kReplyLimitVersion) forward.reply_kib_max = 0;
  // Without a time the peer takes the write for a local one.
  if (routed.how.site_replica != kSelf) {
    forward.write_level = Level::LocalQuorum().ToString();
  } else if (routed.job.consistency.write.IsLocalQuorum()) {
    const bool is_clear = routed.once.sent != 0 || routed.job.SiteToWrite(*turn.view) != nullptr;
    if (!turn.view->has_sites() || !is_clear) forward.write_level = Level::Quorum().ToString();
  }
  if (routed.target == peer && !routed.how.delegates) {
    return turn.out->sends.push_back({peer, turn.loop, std::move(forward)});
  }
  const uint64_t to = turn.view->NumberOf(routed.how.delegates ? routed.target : peer);
  turn.out->sends.push_back({routed.target, turn.loop, Relayed<Forward>{to, std::move(forward)}});
}

void Router::OnForwarded(Forwarded&& forwarded, const Failure& failure, const Turn& turn) {
  Routed* routed = routed_.Find(JobIds::OfQuestion(forwarded.id));
  if (routed == nullptr) return;
  const bool is_back = forwarded.outcome == Outcome::kNotHere;
  if (is_back && !parts_.clock.Hear(forwarded.clock, turn.now_ms)) return;
  const bool is_latest = forwarded.id == JobIds::Question(routed->id, routed->attempt);
  JobResult result = ResultOf(routed->job, std::move(forwarded), failure);
  if (routed->recorded.is_retry && result.outcome == Outcome::kDone &&
      !parts_.settings.rules.ignore_unrecorded)
    result.is_recorded = true;
  // Any attempt's answer will do for a read, too. One that takes long would never get the last
  // one's.
  const bool only_reads = !routed->how.writes || routed->if_unknown == IfUnknown::kRepeat;
  const bool is_final = result.is_recorded || (only_reads && result.outcome == Outcome::kDone);
  if (is_final || (routed->place == JobPlace::kForwarded && is_latest)) {
    routed->is_for_peer ? End(*routed, std::move(result), turn)
                        : OnRan(*routed, std::move(result), turn);
  }
}

void Router::OnHandover(Outbox::Handover handover, const Turn& turn) {
  Routed* routed = routed_.Find(handover.request);
  if (routed == nullptr) return;
  JobResult result = JobResult::Of(std::move(handover));
  if (!routed->is_for_peer) return OnRan(*routed, std::move(result), turn);
  End(*routed, std::move(result), turn);
}

void Router::OnRan(Routed& routed, JobResult&& result, const Turn& turn) {
  if (MayFindQuorum(routed, result, turn)) {
    if (result.outcome == Outcome::kUnknown) NoteUnknown(routed);
    return Retry(routed, 0, turn);
  }
  if (result.outcome != Outcome::kNotHere) return End(routed, std::move(result), turn);
  // Other replicas may have the history, or an earlier attempt may yet be answered.
  if (result.failure.reason == FailureReason::kLacksHistory) {
    if (routed.lacks_history_since_ms == 0) routed.lacks_history_since_ms = turn.now_ms;
    if (timeouts_.IsOver(routed.lacks_history_since_ms + timeouts_.timeout_ms(), turn))
      return End(routed, JobResult::Failed({FailureReason::kReplyLost}), turn);
  }
  if (result.failure.reason == FailureReason::kNeedsAllSites &&
      std::exchange(routed.job.is_plain, false))
    routed.job.ExplainNoQuorum(*turn.view);
  // Who was asked may go by a later epoch, of which this node hears in a moment.
  const uint64_t epoch = turn.view->dealt_epoch();
  const bool is_behind = result.failure.epoch > epoch || parts_.cluster.is_replaced();
  Retry(routed, is_behind ? epoch : 0, turn);
}

// A primary had a full queue, or lacked a quorum that this node reaches: it was overtaken, or slow,
// or its links are just coming up. Shortly before the last deadline a retry would only turn
// "nothing was done" into "unknown".
bool Router::MayFindQuorum(const Routed& routed, const JobResult& result, const Turn& turn) const {
  const bool may_repeat = !routed.how.writes || routed.if_unknown == IfUnknown::kRepeat ||
                          routed.if_unknown == IfUnknown::kRetry;
  const bool has_failed =
      result.outcome == Outcome::kRefused || (result.outcome == Outcome::kUnknown && may_repeat);
  if (!has_failed || result.is_recorded) return false;
  if (!result.failure.lacks_quorum() && result.failure.reason != FailureReason::kQueueFull)
    return false;
  const Job& job = routed.job;
  const ReplicaSet* const site = job.SiteToWrite(*turn.view);
  const ReplicaSet& replicas = site != nullptr ? *site : turn.view->ReplicasOf(job.commands->vnode);
  const uint32_t need = std::max(job.consistency.write.Of(replicas.n()), replicas.Majority());
  const bool has_time = turn.now_ms + parts_.settings.hedge_ms_max < job.deadline_ms;
  return replicas.SufficeToKeep(turn.view->ReachableOf(replicas), need) &&
         (has_time || timeouts_.MayGoOn(job, routed.how.writes, turn));
}

// REQUIRES: each node that was sent it has said that it has not done it, and will not; or
// a second run does no harm.
void Router::Retry(Routed& routed, uint64_t outdated_epoch, const Turn& turn) {
  routed.place = JobPlace::kReturned;
  routed.once = {};
  routed.outdated_epoch = outdated_epoch;
  routed.due_ms = turn.now_ms + std::min(kRetryStepMs * routed.retries++, kRetryPauseMsMax);
  returned_.insert(routed.id);
  if (returned_.size() <= kRetriedAtOnceMax) SendReturned(turn);
}

void Router::SendReturned(const Turn& turn) {
  // A node that has left never installs the epoch without it.
  const uint64_t epoch = turn.view->dealt_epoch() + (parts_.cluster.has_left() ? 1 : 0);
  std::vector<uint64_t> ready;
  for (const uint64_t id : returned_) {
    const Routed& routed = routed_.At(id);
    if (routed.outdated_epoch != epoch && routed.due_ms <= turn.now_ms) ready.push_back(id);
  }
  for (const uint64_t id : ready) {
    if (returned_.erase(id) != 0) Route(routed_.At(id), turn);
  }
}

void Router::Refuse(Routed& routed, const Turn& turn) {
  const Job& job = routed.job;
  const Failure failure = routed.how.writes ? Failure::NoQuorum(0, job.WriteNeed(*turn.view))
                                            : Failure::ReadTimeout(0, job.ReadNeed(*turn.view));
  End(routed, JobResult::Failed(failure), turn);
}

void Router::GiveUp(Routed& routed, const Turn& turn) {
  const bool is_out = routed.place != JobPlace::kLoading && routed.place != JobPlace::kReturned;
  if (!routed.how.writes || !is_out) return Refuse(routed, turn);
  const Job& job = routed.job;
  End(routed, JobResult::Failed(Failure::WriteTimeout(0, job.WriteNeed(*turn.view))), turn);
}

void Router::End(Routed& routed, JobResult&& result, const Turn& turn) {
  // That the last attempt has done nothing says nothing of the others.
  if (routed.recorded.is_retry && !routed.is_for_peer && !result.is_recorded &&
      result.outcome != Outcome::kUnknown) {
    result = JobResult::Failed(Failure::WriteTimeout(0, routed.job.WriteNeed(*turn.view)));
  }
  if (routed.if_unknown == IfUnknown::kRepeat && result.outcome == Outcome::kUnknown) {
    result = JobResult::Failed(Failure::ReadTimeout(0, routed.job.WriteNeed(*turn.view)));
  }
  if (routed.place == JobPlace::kReturned) returned_.erase(routed.id);
  if (routed.how.when_durable && result.after > parts_.store.durable()) {
    routed.place = JobPlace::kSyncing;
    const uint64_t after = std::exchange(result.after, 0);
    const auto end = [this, id = routed.id, result](const Turn& then) {
      if (Routed* synced = routed_.Find(id)) End(*synced, JobResult(result), then);
    };
    return parts_.waits.UntilDurable(after, end, turn);
  }
  const auto ended = routed_.Take(routed.id);
  if (result.group_time != 0 && !ended->is_for_peer && ended->job.commands->decision.empty())
    return EndWhenShown(std::move(ended->job), std::move(result), turn);
  ended->job.then(std::move(result), turn);
}

void Router::EndWhenShown(Job&& job, JobResult&& result, const Turn& turn) {
  const SiteBarrier::Group group{job.commands->keys.front(), std::exchange(result.group_time, 0)};
  auto end = [then = std::move(job.then), result = std::move(result)](uint64_t after,
                                                                      const Turn& later) mutable {
    result.after = std::max(result.after, after);
    then(std::move(result), later);
  };
  site_barrier_.Await({&group, 1}, turn.DeadlineMs(parts_.settings.request_timeout_ms),
                      std::move(end), turn);
}

}  // namespace kindred
