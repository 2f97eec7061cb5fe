#include "primary/primary.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/hash.h"
#include "causal/collection_head.h"
#include "command/run_command.h"
#include "resp/errors.h"

namespace kindred {
namespace {

// So soon the keys are free that were held for a coordinator that has died.
constexpr uint64_t kLookAtHeldMs = 20;

bool ChangesLargeCollection(const Operation& operation) {
  if ((operation.job.commands->list.front().row->flags & kFlagCollection) == 0) return false;
  const Version* const newest = Newest(operation.entries.front()->record);
  return newest != nullptr && CollectionHead::Of(*newest).pages > 0;
}

// Replicas that have to take what an operation writes. What reads before it writes needs a
// majority, whatever was asked for.
uint32_t NeedOf(const Operation& operation, const ReplicaSet& replicas) {
  const uint32_t need = std::min(operation.need, replicas.n());
  const bool as_asked = operation.job.consistency.context.has_value() ||
                        (operation.job.commands->IsBlind() && !operation.confirm &&
                         operation.job.attempt.empty() && !ChangesLargeCollection(operation));
  return as_asked ? need : std::max(need, replicas.Majority());
}

OperationPtr NewOperation(const Job& job, uint64_t id, const Turn& turn) {
  auto operation = std::make_shared<Operation>();
  operation->job = job.ForPrimary();
  if (job.how.confirm) operation->job.consistency.context.reset();
  operation->request = id;
  operation->loop = turn.loop;
  operation->deadline_ms = job.deadline_ms;
  operation->writer = job.writer;
  operation->confirm = job.how.confirm;
  operation->undone = job.undone;
  operation->arrived_us = turn.steady_us;
  return operation;
}

void ChooseQuorum(Operation& operation, const Rules& rules, const ClusterView& view) {
  const Job& job = operation.job;
  if (!operation.confirm) operation.need = static_cast<uint32_t>(job.WriteNeed(view));
  if (!operation.confirm && job.consistency.write.IsLocalQuorum()) {
    operation.is_local = (job.once.sent == 0 && job.SiteToWrite(view) != nullptr) ||
                         (Sabotaged(rules.local_plain_only) && job.commands->keys.size() == 1);
    operation.awaits_site = !operation.is_local && !Sabotaged(rules.await_site);
  }
  const ReplicaSet& replicas = view.ReplicasOf(job.commands->vnode);
  if (!operation.is_local) operation.need = NeedOf(operation, replicas);
  operation.is_guarded = !operation.is_local && !job.consistency.context.has_value() &&
                         operation.need >= replicas.Majority();
}

}  // namespace

Primary::Primary(Stripe& stripe, const PrimaryParts& parts, std::span<FrameSender> senders,
                 uint32_t index)
    : stripe_(stripe),
      parts_(parts),
      index_(index),
      grants_(stripe, parts, index, *this),
      write_deps_{stripe, parts, grants_, senders},
      queues_(parts.settings.waiting_ops_max, parts.settings.rules.batch_in_order),
      replier_(parts, index),
      fetcher_(stripe, parts, index) {
  CHECK(index < kFrameBit);
}

Primary::~Primary() = default;

void Primary::Run(const Job& job, uint64_t id, CachedRecords entries, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  CHECK(entries.size() == job.commands->keys.size());
  CHECK(parts_.stripes.IndexOf(job.commands->vnode) == index_);
  const Commands& commands = *job.commands;
  const OperationPtr operation = NewOperation(job, id, turn);
  operation->entries = std::move(entries);
  ChooseQuorum(*operation, parts_.settings.rules, *turn.view);
  if (operation->is_local) {
    local_until_ms_ = std::max(local_until_ms_, operation->deadline_ms);
    looks_at_all_ = true;  // for what may hold it up
  }
  MakeWayFor(*operation);
  if (!commands.decision.empty()) {
    QueueShare(operation, turn);
  } else if (!queues_.Add(operation)) {
    replier_.Refuse(*operation, {FailureReason::kQueueFull}, turn);
  }
  Drain(turn);
}

bool Primary::TryAlone(CachedRecord& entry, const CommandRow& row, Args args, const Call& call,
                       const Turn& turn, ReplyWriter& reply, uint64_t* after) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  const bool disk_takes_all = !parts_.disk.failed() && !parts_.disk.full();
  const ClusterView& view = *turn.view;
  const bool may_write =
      view.has_single_copies() && !view.paused() && !parts_.cluster.IsDisplaced(entry.key());
  if (!may_write || !disk_takes_all || entry.pins > 0 || IsHeld({{&entry}})) return false;
  Draft draft(entry.record, call.now_ms);
  ++entry.pins;  // pages are looked up meanwhile
  RunOnKey(row, args, draft, call, false, reply);
  --entry.pins;
  if (call.pages != nullptr && (call.pages->missed() > 0 || !draft.pages().pages.empty()))
    return false;
  if (draft.changed()) {
    stripe_.Write(entry, NextAlone(parts_.clock, entry.record, draft.TakeChange(), turn));
  }
  *after = entry.sequence;
  return true;
}

Record Primary::NextAlone(DotClock& clock, const Record& record, Change change, const Turn& turn) {
  clock.HearRecord(record, turn.now_ms);
  const Dot dot = {clock.actor(), clock.Name(turn.now_ms)};
  change.Complete(Newest(record));
  Version version = VersionOf(dot, std::move(change), /*guarded=*/false);
  // It names a time of this actor that is too far ahead to be heard. Nobody else has a copy.
  if (record.context.Covers(dot)) return Put({}, {}, std::move(version));
  return Put(record, record.context, std::move(version));
}

void Primary::Drain(const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  if (!pauses_.empty()) EndPauses(turn);
  // The next tick finds what waits. Who has left does nothing of it any more.
  if (turn.view->paused() && !parts_.cluster.is_replaced()) return;
  while (const OperationPtr next = queues_.Next()) Begin(next, turn);
  AnswerReaders(turn);
}

void Primary::Begin(const OperationPtr& first, const Turn& turn) {
  CHECK(!first->answered);
  const uint64_t number = queues_.HolderOf(first->entries.front());
  auto& slot = works_[number];
  CHECK(slot == nullptr);
  slot = std::make_unique<Work>(stripe_, first->entries);
  Work& work = *slot;
  work.number = number;
  work.vnode = first->job.commands->vnode;
  work.replicas = turn.view->ReplicasOf(work.vnode);
  first->deadline_ms = std::max(first->deadline_ms, std::exchange(first->full_deadline_ms, 0));
  if (!replier_.MayStart(*first, turn)) return End(work);
  work.batch.push_back(first);
  Gather(work, turn);
  if (parts_.cluster.is_replaced()) return PassOn(work, turn);
  for (const OperationPtr& operation : work.batch) LookAt(work, operation->deadline_ms);
  if (MayHoldUpLocal(work, turn)) LookAt(work, turn.now_ms);
  if (!AwaitsReaders(work, turn)) Start(work, turn);
}

// There may be more or fewer of them than when the operations came.
void Primary::TakeReplicas(Work& work, const Turn& turn) {
  work.replicas = turn.view->ReplicasOf(work.vnode);
  for (const OperationPtr& operation : work.batch) {
    const uint32_t least = operation->is_guarded ? work.replicas.Majority() : 1;
    operation->need = std::clamp(operation->need, least, work.replicas.n());
  }
}

void Primary::Start(Work& work, const Turn& turn) {
  CHECK(!work.batch.empty());
  if (AwaitsFlush(work, turn)) return;
  if (work.batch.front()->is_local) return StartLocal(work, turn);
  TakeReplicas(work, turn);
  if (!work.batch.front()->is_guarded) return StartUnguarded(work, turn);
  if (!work.replicas.IsMajority(turn.view->ReachableOf(work.replicas))) {
    return LetStandIn(work, turn);
  }
  NeedGrant(work, turn);
}

// This node holds the vnode no longer: who does is asked instead. A peer hears that when a crash
// cannot bring back what was tried here.
void Primary::PassOn(Work& work, const Turn& turn) {
  const Failure why{.epoch = work.replicas.epoch()};
  for (const OperationPtr& operation : work.batch) {
    if (operation->answered) continue;
    replier_.Return(*operation, why, operation->undone, turn);
  }
  End(work);
}

// What they wait for may take long at a node that has left: a part that is kept gets no verdict.
void Primary::PassOnWaiting(const Turn& turn) {
  const Failure why{.epoch = turn.view->dealt_epoch()};
  for (const OperationPtr& operation : queues_.TakeLate(UINT64_MAX)) {
    replier_.Return(*operation, why, operation->undone, turn);
  }
}

void Primary::NeedGrant(Work& work, const Turn& turn) {
  TakeReplicas(work, turn);
  if (!work.replicas.Has(kSelf)) return PassOn(work, turn);
  // A node that stands aside does not take the vnode back for commands that came late.
  // Nor does a node compete for a vnode across a broken link.
  const bool defers =
      parts_.cluster.stands_down() ||
      (!turn.view->cuts().empty() && !Sabotaged(parts_.settings.rules.first_alive_is_primary));
  const bool is_anothers = defers && turn.view->PrimaryOf(work.vnode) != kSelf;
  if (is_anothers && !grants_.Has(work.vnode, turn)) return PassOn(work, turn);
  const bool is_free = work.replicas.size() == 1 || Sabotaged(parts_.settings.rules.grants);
  if (is_free || grants_.Want(work.vnode, work.number, turn)) return NeedBase(work, turn);
  work.state = State::kGrant;
}

bool Primary::WaitsForGrant(uint64_t work) const {
  const auto found = works_.find(work);
  return found != works_.end() && found->second->state == State::kGrant;
}

void Primary::OnGrantEnded(uint64_t number, bool granted, const Turn& turn) {
  Work& work = *works_.at(number);
  CHECK(work.state == State::kGrant);
  const bool has_moved = !work.replicas.IsSameAs(turn.view->ReplicasOf(work.vnode));
  if (!granted && has_moved) return NeedGrant(work, turn);
  granted ? NeedBase(work, turn) : EndWithoutQuorum(work, Outcome::kRefused, turn);
}

void Primary::OnPrepared(Peer from, const Prepared& prepared, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  grants_.OnPrepared(from, prepared, turn);
  Drain(turn);
}

void Primary::End(Work& work) {
  SLOW_CHECK(std::ranges::none_of(work.base.entries(),
                                  [this](CachedRecord* entry) { return queues_.IsFree(entry); }));
  CHECK(work.write == nullptr || work.write->work == &work);
  EndRound(work);
  if (work.write != nullptr) writes_.Remove(*work.write);
  queues_.Release(work.base.entries());
  timers_.erase({work.due_ms, work.number});
  if (work.state == State::kHeld)
    locks_.erase({Hash64(work.batch.front()->job.commands->decision), work.number});
  awaiting_conclusion_.erase(work.number);
  lacking_group_.erase(work.number);
  works_.erase(work.number);
}

// Those that have not been answered hear that too few replicas have taken it.
void Primary::EndWithoutQuorum(Work& work, Outcome outcome, const Turn& turn) {
  for (const OperationPtr& operation : work.batch) {
    if (!operation->answered) replier_.AnswerNoQuorum(*operation, outcome, work.got(), turn);
  }
  End(work);
}

void Primary::OnTick(const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  grants_.OnTick(turn);
  fetcher_.OnTick(turn);
  TickDue(turn);
  if (parts_.cluster.is_replaced()) PassOnWaiting(turn);
  const uint64_t over_ms = turn.now_ms - parts_.timeout_extension.MoreMs(turn.now_ms);
  for (const OperationPtr& late : queues_.TakeLate(over_ms)) {
    late->full_deadline_ms != 0 ? replier_.AnswerNil(*late, turn)
                                : replier_.AnswerNoQuorum(*late, Outcome::kRefused, 0, turn);
  }
  Drain(turn);
}

void Primary::LookAt(Work& work, uint64_t at_ms) {
  if (at_ms >= work.due_ms) return;
  timers_.erase({work.due_ms, work.number});
  timers_.emplace(at_ms, work.number);
  work.due_ms = at_ms;
}

void Primary::LookAt(PendingWrite& write, uint64_t at_ms) {
  write.work != nullptr ? LookAt(*write.work, at_ms) : writes_.SetDue(write, at_ms);
}

void Primary::TickDue(const Turn& turn) {
  const bool is_new_view =
      std::exchange(ticked_view_, turn.view->version()) != turn.view->version();
  if (std::exchange(looks_at_all_, false) || is_new_view || parts_.cluster.is_replaced()) {
    writes_.ForEach([&](PendingWrite& write) { LookAt(write, turn.now_ms); });
    for (const auto& [number, work] : works_) LookAt(*work, turn.now_ms);
  }
  writes_.ForDue(turn.now_ms, [&](PendingWrite& write) { TickCommand(write, turn); });
  std::vector<uint64_t> due;
  for (; !timers_.empty() && timers_.begin()->first <= turn.now_ms; timers_.erase(timers_.begin()))
    works_.at(due.emplace_back(timers_.begin()->second))->due_ms = UINT64_MAX;
  std::ranges::sort(due);
  for (const uint64_t number : due) {
    if (const auto work = works_.find(number); work != works_.end()) Tick(*work->second, turn);
  }
}

std::vector<Primary::Work*> Primary::HoldersOf(const CachedRecords& entries) const {
  std::vector<Work*> holders;
  for (CachedRecord* entry : entries) {
    if (const uint64_t number = queues_.HolderOf(entry)) holders.push_back(works_.at(number).get());
  }
  std::ranges::sort(holders, {}, &Work::number);
  holders.erase(std::unique(holders.begin(), holders.end()), holders.end());
  return holders;
}

void Primary::RenewDeadlines(Work& work, const Effort& effort, const Turn& turn) {
  const auto renew = [&](Operation& operation) {
    if (operation.concludes.empty()) ExtendDeadline(&operation.deadline_ms, turn, effort);
  };
  for (const OperationPtr& operation : work.batch) renew(*operation);
  for (CachedRecord* entry : work.base.entries()) queues_.ForWaiting(entry, renew);
}

void Primary::Tick(Work& work, const Turn& turn) {
  // A worker's time does not count.
  if (const auto& run = work.batch.front()->long_run;
      run != nullptr && run->commands != nullptr && !run->is_done) {
    RenewDeadlines(work, {}, turn);
    LookAt(work, turn.now_ms + kLookAtHeldMs);
  }
  const uint64_t number = work.number;
  if (work.state == State::kWrite) Evaluate(work, turn);
  if (works_.contains(number) && work.state == State::kUnguarded) EvaluateUnguarded(work, turn);
  if (!works_.contains(number)) return;
  if (work.state == State::kWrite && !work.write->is_sent()) return LookAt(work, turn.now_ms);
  const bool writes =
      (work.state == State::kWrite && !work.confirming) || work.state == State::kUnguarded;
  // Cut off from the other sites, it would keep local writes waiting until their own deadlines.
  const bool holds_up =
      work.state == State::kUnguarded ? HoldsUpLocal(work, turn) : MayHoldUpLocal(work, turn);
  if (holds_up) LookAt(work, turn.now_ms);
  const bool gives_up = holds_up && !work.replicas.IsMajority(turn.view->AliveOf(work.replicas));
  const uint64_t over_ms =
      gives_up ? UINT64_MAX : turn.now_ms - parts_.timeout_extension.MoreMs(turn.now_ms);
  const bool is_kept = work.state == State::kWrite && work.write->kept();
  for (const OperationPtr& operation : work.batch) {
    if (operation->answered) continue;
    LookAt(work, operation->deadline_ms);
    if (operation->deadline_ms > over_ms) continue;
    replier_.AnswerNoQuorum(*operation, writes ? Outcome::kUnknown : Outcome::kRefused, work.got(),
                            turn);
  }
  // A share that is given up stays kept, and is concluded as after a change of primary.
  // Without a majority it makes way for unguarded writes.
  if (is_kept && !gives_up && work.replicas.IsMajority(turn.view->ReachableOf(work.replicas)))
    return;
  // The members do not answer a node that has left, and send it no verdicts.
  const bool is_sent = work.state == State::kWrite || work.state == State::kUnguarded;
  if (!is_sent && parts_.cluster.is_replaced()) return PassOn(work, turn);
  const Operation& first = *work.batch.front();
  const bool holds_on = work.state == State::kHeld && first.deadline_ms > over_ms &&
                        turn.view->link_up(first.job.sender);
  if (holds_on) return LookAt(work, turn.now_ms + kLookAtHeldMs);
  if (work.answered()) {
    GiveUpWrite(work, true);
    return End(work);
  }
  if (work.state == State::kAwaitsReplicas) {
    LookAt(work, turn.now_ms);
    if (!turn.view->paused()) Start(work, turn);
    return;
  }
  if (work.state == State::kBase || work.state == State::kCheck) TickQuestion(work, over_ms, turn);
}

// What only waits, or is kept until its decision is known, may take longer than anybody pauses.
bool Primary::IsAtRest() {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  bool has_commands = false;
  writes_.ForEach([&](const PendingWrite& write) {
    has_commands = has_commands || (write.work == nullptr && !write.kept());
  });
  return !has_commands && std::ranges::all_of(works_, [](const auto& each) {
    const Work& work = *each.second;
    const bool waits = work.state == State::kAwaitsConclusion ||
                       work.state == State::kAwaitsRecords || work.state == State::kHeld ||
                       work.state == State::kAwaitsReplicas || work.state == State::kPaused;
    return waits || (work.state == State::kWrite && work.write->kept());
  });
}

std::vector<std::string> Primary::KeysInWork() {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  std::vector<std::string> keys;
  writes_.ForEach([&](const PendingWrite& write) {
    if (write.work != nullptr) return;
    for (const CachedRecord* entry : write.entries()) keys.emplace_back(entry->key());
  });
  for (const auto& [number, work] : works_) {
    for (const CachedRecord* entry : work->base.entries()) keys.emplace_back(entry->key());
  }
  return keys;
}

void Primary::OnLinkUp() {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  grants_.OnLinkUp();
  fetcher_.OnLinkUp();
  for (auto& [number, work] : works_) work->round_ms = 0;
  looks_at_all_ = true;
}

void Primary::OnGranted(uint32_t vnode, uint64_t actor, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  if (actor != parts_.clock.actor()) grants_.GiveUp(vnode, turn);
}

Primary::Work* Primary::WorkOf(uint64_t round, State state) {
  const auto found = rounds_.find(round);
  return found == rounds_.end() || found->second->state != state ? nullptr : found->second;
}

void Primary::BeginRound(Work& work, State state, const Turn& turn) {
  EndRound(work);
  work.state = state;
  work.round = RoundOf(index_, ++last_round_);
  work.round_ms = turn.now_ms;
  work.lacks_group = false;
  const bool is_new = rounds_.emplace(work.round, &work).second;
  CHECK(is_new);
  if (state == State::kWrite || state == State::kUnguarded) TimeSent(work, turn);
  if (state == State::kBase || state == State::kCheck) {
    LookAt(work, turn.now_ms + AskAgainMs(work.asked_again, *turn.view));
  }
}

// An operation that is sent again is counted in the queue only once.
void Primary::TimeSent(Work& work, const Turn& turn) {
  work.sent_us = turn.steady_us;
  for (const OperationPtr& operation : work.batch) {
    const uint64_t arrived_us = std::exchange(operation->arrived_us, 0);
    if (arrived_us != 0) stage_times_.queue.AddSpan(arrived_us, turn.steady_us);
  }
}

void Primary::TimeReplicated(uint64_t& sent_us, const Turn& turn) {
  if (sent_us != 0) stage_times_.replication.AddSpan(std::exchange(sent_us, 0), turn.steady_us);
}

void Primary::EndRound(Work& work) {
  if (work.round != 0) rounds_.erase(work.round);
  work.round = 0;
}

}  // namespace kindred
