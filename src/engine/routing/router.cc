#include "routing/router.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "base/number.h"
#include "resp/errors.h"
#include "routing/forward.h"

namespace kindred {

enum class Place : uint8_t {
  kLoading,    // its records come from the disk
  kHere,       // this node's primary runs it, and keeps its deadline
  kForwarded,  // another node runs it
  kReturned,   // it has come back, or is behind such, and is sent again
  kSyncing,    // it is done; what came of it waits for the disk
};

namespace {

// The first retry is at once; each further one waits a step longer.
constexpr uint64_t kRetryStepMs = 5;
constexpr uint64_t kRetryPauseMsMax = 50;
// More returned jobs than this wait for the next tick, as all are looked at each time.
constexpr size_t kRetriedAtOnceMax = 64;

bool MayBeDone(Outcome outcome) {
  return outcome == Outcome::kDone || outcome == Outcome::kUnknown;
}

// The live replica that comes first, but for the one that has the command; that one if there is no
// other.
Peer NextPrimary(const ClusterView& view, uint32_t vnode, Peer has_it) {
  for (Peer peer : view.AliveOf(view.ReplicasOf(vnode))) {
    const bool may_run = view.link_up(peer) && !view.IsFilling(peer) && !view.refuses_writes(peer);
    if (may_run && peer != has_it) return peer;
  }
  return has_it;
}

}  // namespace

struct Router::Routed {
  Routed(uint64_t its_id, Job&& its_job, How its_how)
      : id(its_id), job(std::move(its_job)), how(its_how) {}

  const uint64_t id;
  Job job;
  const How how;
  bool is_for_peer = false;

  Place place = Place::kLoading;
  uint8_t attempt = 0;
  Peer runner = kSelf;  // kForwarded: who is to run it,
  Peer target = kSelf;  // and who was sent it: that one, or its relay
  uint64_t sent_ms = 0;
  Once once;  // also for kHere, as the second that has it
  uint32_t retries = 0;
  uint64_t pipeline = 0;  // its key in pipelines_; 0: it is in none

  // The first of two nodes that have it.
  Peer first = kSelf;
  uint8_t first_attempt = 0;
  bool lost = false;  // the link to it is down
  std::unique_ptr<JobResult> first_answer;
};

Router::Router(const Parts& parts)
    : parts_(parts),
      routed_(parts.ids),
      returned_(parts.settings.rules.keep_order),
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

Router::Routed& Router::AddForPeer(Job&& job, const Forward& forward) {
  Routed& routed =
      routed_.Add(std::move(job), How{.writes = !forward.confirm, .confirm = forward.confirm});
  routed.is_for_peer = true;
  routed.once = forward.once;
  return routed;
}

void Router::RunForPeer(Job&& job, const Forward& forward, const Turn& turn) {
  RunHere(AddForPeer(std::move(job), forward), turn);
}

void Router::RelayForPeer(Job&& job, const Forward& forward, Peer to, const Turn& turn) {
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

void Router::Route(Routed& routed, const Turn& turn) {
  const Job& job = routed.job;
  if (!returned_.empty() && !returned_.Before(routed.id, job).empty()) {
    routed.place = Place::kReturned;
    return returned_.Add(routed.id, job);
  }
  const uint32_t vnode = job.commands->vnode;
  const bool anyone = !parts_.settings.rules.first_alive_is_primary;
  if (job.consistency.write.IsLocalQuorum() && parts_.cluster.has_left())
    routed.job.is_plain = false;
  const bool is_local = job.SiteToWrite(*turn.view) != nullptr;
  Peer primary = anyone && turn.view->IsReplica(vnode) ? kSelf : PrimaryOf(vnode, *turn.view);
  if (is_local) primary = turn.view->LocalPrimaryOf(vnode);
  if (routed.how.site_replica != kSelf) primary = routed.how.site_replica;
  // An unguarded write goes to one node only: nothing would keep two from running it.
  const ReplicaSet& replicas = turn.view->ReplicasOf(vnode);
  const Consistency& consistency = job.consistency;
  const bool others_may_stand_in = parts_.settings.hint_bytes_max != 0 && !consistency.strict &&
                                   !replicas.IsMajority(turn.view->ReachableOf(replicas));
  const bool guarded = routed.how.writes && !is_local && !consistency.context.has_value() &&
                       !others_may_stand_in &&
                       consistency.write.Of(replicas.n()) >= replicas.Majority();
  routed.once = {};
  if (guarded && !NameOnce(routed, primary, turn)) {
    routed.place = Place::kReturned;
    return returned_.Add(routed.id, job);
  }
  if (primary == kSelf) return RunHere(routed, turn);
  if (turn.view->link_up(turn.view->FirstHopTo(primary))) return SendTo(primary, routed, turn);
  const int need = job.WriteNeed(*turn.view);
  const std::string error = routed.how.confirm ? NoQuorumRead(0, need) : NoQuorumRefused(0, need);
  End(routed, job.Error(Outcome::kRefused, error), turn);
}

// Any time from before the command is sent is safe. The first attempt at this node's own primary
// needs none, unless it follows a command that has one.
bool Router::NameOnce(Routed& routed, Peer primary, const Turn& turn) {
  const bool needs_none = primary == kSelf && routed.retries == 0;
  if (needs_none && pipelines_.empty()) return true;
  const Job& job = routed.job;
  if (job.connection == 0) {
    if (!needs_none) routed.once.sent = parts_.clock.Name(turn.now_ms);
    return true;
  }
  const uint64_t hash = (Hash64(job.commands->keys.front(), 0) + 2 * job.connection) | 1;
  if (needs_none && !pipelines_.contains(hash)) return true;
  Pipeline& pipeline = pipelines_[hash];
  const std::pair path(primary, turn.view->FirstHopTo(primary));
  // A session knows only the way that its commands took first, and not that of a retry.
  if (pipeline.jobs > 0 && pipeline.path != path && parts_.settings.rules.keep_order) return false;
  if (pipeline.jobs++ == 0) pipeline.sent = parts_.clock.Name(turn.now_ms);
  pipeline.path = path;
  routed.once.sent = pipeline.sent;
  routed.pipeline = hash;
  return true;
}

void Router::LeavePipeline(Routed& routed) {
  if (routed.pipeline == 0) return;
  const auto found = pipelines_.find(std::exchange(routed.pipeline, 0));
  if (--found->second.jobs == 0) pipelines_.erase(found);
}

void Router::RunHere(Routed& routed, const Turn& turn) {
  const Job& job = routed.job;
  // Keys that shared a slot when it began, and do not any more.
  if (job.commands->keys.size() > 1 && !turn.view->CommonVnode(job.commands->keys)) {
    return End(routed, job.Error(Outcome::kRefused, kClusterChanges), turn);
  }
  routed.place = Place::kLoading;
  Stripe& stripe = parts_.stripes.OfVnode(job.commands->vnode);
  Primary& primary = parts_.primaries.OfVnode(job.commands->vnode);
  std::lock_guard lock(stripe.mutex());
  const auto held = parts_.loader.FindAllOrDefer(stripe, job.commands->keys, [&] {
    return [this, id = routed.id](const Turn& then) {
      if (Routed* loaded = routed_.Find(id)) RunHere(*loaded, then);
    };
  });
  if (!held.has_value()) return;
  routed.place = Place::kHere;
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
  operation->writer = job.writer;
  operation->entries = held->entries();
  primary.Run(std::move(operation), turn);
}

void Router::SendTo(Peer peer, Routed& routed, const Turn& turn) {
  routed.place = Place::kForwarded;
  routed.runner = peer;
  routed.target = turn.view->FirstHopTo(peer);
  routed.sent_ms = turn.now_ms;
  Forward forward = ForwardOf(routed.job, turn.now_ms);
  forward.id = JobIds::Question(routed.id, ++routed.attempt);
  forward.once = routed.once;
  forward.confirm = routed.how.confirm;
  // Older nodes do not know the level, and without a time the peer takes the write for a local one.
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

// Whether the node that was sent a command has been silent for so long that the next one should get
// it. It is asked in between: a node that is only slow, for its disk or for all it has to do,
// answers.
bool Router::HasFallenSilent(const Routed& routed, const Turn& turn) {
  if (routed.lost || !turn.view->alive(routed.target)) return true;
  // It may be sent, or store, something large.
  if (parts_.patience.MoreMs(turn.now_ms) > 0) return false;
  // Or it copies a collection, and a second primary would only contend with it.
  const auto& list = routed.job.commands->list;
  if (list.size() == 1 && MakesCollection(*list.front().row)) return false;
  const Settings& settings = parts_.settings;
  const uint64_t heard_ms = std::max(routed.sent_ms, parts_.timings.heard_ms(routed.target));
  const uint64_t away_ms = turn.view->round_trip_ms(routed.target);
  if (turn.now_ms >= heard_ms + away_ms + settings.hedge_ms_max)
    parts_.timings.Probe(routed.target, turn);
  return turn.now_ms >= heard_ms + 2 * away_ms +
                            std::max(2 * settings.hedge_ms_max, settings.suspect_after_ms / 3);
}

// The next one gets the command as well, unless there is none yet.
void Router::SendToNext(Routed& routed, const Turn& turn) {
  // The next one may be in another site, whose majority need not have what this site has.
  if (routed.how.site_replica != kSelf) return End(routed, {Outcome::kNotHere}, turn);
  // Never the same node by another way: a node does not find that it has run a command itself.
  const Peer next = NextPrimary(*turn.view, routed.job.commands->vnode, routed.runner);
  const bool back = routed.lost && turn.view->alive(routed.target);
  if (routed.how.writes && (routed.once.sent == 0 || back)) {
    if (routed.lost) GiveUp(routed, turn);
    return;
  }
  if (next == routed.runner) return;
  if (routed.how.writes) {
    routed.once.second = true;
    routed.first = routed.target;
    routed.first_attempt = routed.attempt;
  }
  if (next != kSelf) return SendTo(next, routed, turn);
  ++routed.attempt;
  RunHere(routed, turn);
}

void Router::OnForwarded(Forwarded forwarded, const Turn& turn) {
  Routed* routed = routed_.Find(JobIds::OfQuestion(forwarded.id));
  if (routed == nullptr) return;
  const bool is_back = forwarded.outcome == Outcome::kNotHere;
  if (is_back && !parts_.clock.Hear(forwarded.clock, turn.now_ms)) return;
  const auto answers = [&](uint8_t attempt) {
    return forwarded.id == JobIds::Question(routed->id, attempt);
  };
  constexpr std::string_view kNotUnderstood =
      "ERR another node's answer is not understood; a write may still take effect";
  JobResult result =
      IsAnswerTo(routed->job, forwarded)
          ? JobResult{forwarded.outcome, 0, std::move(forwarded.reply), forwarded.lookups}
          : routed->job.Error(Outcome::kUnknown, kNotUnderstood);
  if (result.outcome == Outcome::kDone) result.group_time = forwarded.clock;
  if (routed->place == Place::kForwarded && answers(routed->attempt)) {
    routed->is_for_peer ? End(*routed, std::move(result), turn)
                        : OnRan(*routed, std::move(result), turn);
  } else if (routed->once.second && answers(routed->first_attempt)) {
    routed->first_answer = std::make_unique<JobResult>(std::move(result));
  }
}

void Router::OnHandover(Outbox::Handover handover, const Turn& turn) {
  Routed* routed = routed_.Find(handover.request);
  if (routed == nullptr) return;
  JobResult result{handover.outcome, handover.after, std::move(handover.bytes), handover.lookups,
                   handover.group_time};
  if (!routed->is_for_peer) return OnRan(*routed, std::move(result), turn);
  End(*routed, std::move(result), turn);
}

// What the node says that has the command now. If it has been sent to a second one, that one's word
// counts, as the first may have found nothing to change, and the second something. Only when the
// second has done nothing, and will not, the first's does.
void Router::OnRan(Routed& routed, JobResult&& result, const Turn& turn) {
  if (!MayBeDone(result.outcome) && routed.once.second && routed.attempt != routed.first_attempt) {
    if (routed.first_answer == nullptr) {
      if (routed.lost) return GiveUp(routed, turn);
      routed.place = Place::kForwarded;
      routed.target = routed.first;
      routed.attempt = routed.first_attempt;
      return;
    }
    result = std::move(*routed.first_answer);
  }
  if (!returned_.empty() && MayBeDone(result.outcome)) RefuseReturnedBefore(routed, turn);
  if (MayFindQuorum(routed, result, turn)) return Retry(routed, 0, turn);
  if (result.outcome != Outcome::kNotHere) return End(routed, std::move(result), turn);
  if (routed.job.deadline_ms <= turn.now_ms) return Refuse(routed, turn);
  if (result.reply == kNeedsAllSites && std::exchange(routed.job.is_plain, false))
    routed.job.ExplainNoQuorum(*turn.view);
  // Who was asked may go by a later epoch, of which this node hears in a moment.
  const uint64_t epoch = turn.view->dealt_epoch();
  const bool is_behind = ParseInt64(result.reply).value_or(0) > static_cast<int64_t>(epoch) ||
                         parts_.cluster.is_replaced();
  Retry(routed, is_behind ? epoch : 0, turn);
}

// A primary has refused it for want of a quorum that this node reaches: its links may be just
// coming up. Shortly before the deadline a retry would only turn "nothing was done" into "unknown".
bool Router::MayFindQuorum(const Routed& routed, const JobResult& result, const Turn& turn) const {
  if (result.outcome != Outcome::kRefused || !result.reply.starts_with("-NOQUORUM")) return false;
  const Job& job = routed.job;
  const ReplicaSet* const site = job.SiteToWrite(*turn.view);
  const ReplicaSet& replicas = site != nullptr ? *site : turn.view->ReplicasOf(job.commands->vnode);
  const uint32_t need = std::max(job.consistency.write.Of(replicas.n()), replicas.Majority());
  return turn.now_ms + parts_.settings.hedge_ms_max < job.deadline_ms &&
         replicas.SufficeToKeep(turn.view->ReachableOf(replicas), need);
}

// REQUIRES: each node that was sent it has said that it has not done it, and will not.
void Router::Retry(Routed& routed, uint64_t outdated_epoch, const Turn& turn) {
  LeavePipeline(routed);
  routed.place = Place::kReturned;
  routed.once = {};
  routed.lost = false;
  routed.first_answer.reset();
  const uint64_t pause_ms = std::min(kRetryStepMs * routed.retries++, kRetryPauseMsMax);
  returned_.Add(routed.id, routed.job, outdated_epoch, turn.now_ms + pause_ms);
  if (returned_.size() <= kRetriedAtOnceMax) SendReturned(turn);
}

void Router::SendReturned(const Turn& turn) {
  if (returned_.empty()) return;
  std::vector<const Job*> on_their_way;
  for (const auto& [id, routed] : routed_) {
    const bool is_out = routed->place != Place::kReturned && !routed->is_for_peer;
    if (is_out && routed->how.writes) on_their_way.push_back(&routed->job);
  }
  // A node that has left never installs the epoch without it.
  const uint64_t epoch = turn.view->dealt_epoch() + (parts_.cluster.has_left() ? 1 : 0);
  for (uint64_t id : returned_.Ready(on_their_way, epoch, turn.now_ms)) {
    if (returned_.Remove(id)) Route(routed_.At(id), turn);
  }
}

// It has been done, or may have been: what comes back before it on its keys is too late.
void Router::RefuseReturnedBefore(const Routed& done, const Turn& turn) {
  for (uint64_t id : returned_.Before(done.id, done.job)) {
    if (Routed* late = routed_.Find(id)) Refuse(*late, turn);
  }
}

void Router::Refuse(Routed& routed, const Turn& turn) {
  const Job& job = routed.job;
  const std::string error = routed.how.writes ? NoQuorumRefused(0, job.WriteNeed(*turn.view))
                                              : NoQuorumRead(0, job.ReadNeed(*turn.view));
  End(routed, job.Error(Outcome::kRefused, error), turn);
}

void Router::GiveUp(Routed& routed, const Turn& turn) {
  const bool is_out = routed.place == Place::kForwarded || routed.place == Place::kSyncing ||
                      (routed.once.second && !routed.is_for_peer);
  if (!routed.how.writes || !is_out) return Refuse(routed, turn);
  RefuseReturnedBefore(routed, turn);
  const Job& job = routed.job;
  End(routed, job.Error(Outcome::kUnknown, NoQuorumUnknown(0, job.WriteNeed(*turn.view))), turn);
}

void Router::End(Routed& routed, JobResult&& result, const Turn& turn) {
  if (routed.how.when_durable && result.after > parts_.store.durable()) {
    routed.place = Place::kSyncing;
    const uint64_t after = std::exchange(result.after, 0);
    const auto end = [this, id = routed.id, result](const Turn& then) {
      if (Routed* synced = routed_.Find(id)) End(*synced, JobResult(result), then);
    };
    return parts_.waits.UntilDurable(after, end, turn);
  }
  if (routed.place == Place::kReturned) returned_.Remove(routed.id);
  LeavePipeline(routed);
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

// A write that was on its way to the peer may have been done: only who is the primary now can tell.
void Router::OnLinkDown(Peer peer, const Turn& turn) {
  std::vector<uint64_t> with_peer;
  for (auto& [id, routed] : routed_) {
    const bool has_it = routed->place == Place::kForwarded && routed->target == peer;
    if (has_it) with_peer.push_back(id);
    if (has_it || (routed->once.second && routed->first == peer)) routed->lost = true;
  }
  for (uint64_t id : with_peer) {
    Routed* routed = routed_.Find(id);
    if (routed == nullptr) continue;
    if (routed->how.writes) {
      const bool is_last = routed->once.second || routed->is_for_peer;
      is_last ? GiveUp(*routed, turn) : SendToNext(*routed, turn);
    } else {
      End(*routed, {Outcome::kNotHere}, turn);
    }
  }
}

void Router::OnTick(const Turn& turn) {
  std::vector<uint64_t> late, silent;
  const uint64_t over_ms = turn.now_ms - parts_.patience.MoreMs(turn.now_ms);
  for (const auto& [id, routed] : routed_) {
    const bool is_at_first =
        routed->place == Place::kForwarded && !routed->once.second && !routed->is_for_peer;
    if (routed->place != Place::kHere && routed->job.deadline_ms <= over_ms) {
      late.push_back(id);
    } else if (is_at_first && HasFallenSilent(*routed, turn)) {
      silent.push_back(id);
    }
  }
  for (uint64_t id : silent) {
    if (Routed* routed = routed_.Find(id)) SendToNext(*routed, turn);
  }
  for (uint64_t id : late) {
    if (Routed* routed = routed_.Find(id)) GiveUp(*routed, turn);
  }
  SendReturned(turn);
  site_barrier_.OnTick(turn);
}

}  // namespace kindred
