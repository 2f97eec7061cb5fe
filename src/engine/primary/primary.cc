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
constexpr uint64_t kHeldTickMs = 20;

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

Primary::Primary(Stripe& stripe, const PrimaryDeps& deps, std::span<FrameSender> senders,
                 uint32_t index)
    : stripe_(stripe),
      deps_(deps),
      index_(index),
      grants_(stripe, deps, index, *this),
      write_deps_{stripe, deps, grants_, senders},
      queues_(deps.settings.waiting_ops_max, deps.settings.rules.batch_in_order),
      replier_(deps, index),
      fetcher_(stripe, deps, index) {
  CHECK(index < kFrameBit);
}

Primary::~Primary() = default;

void Primary::Run(const Job& job, uint64_t id, CachedRecords entries, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  CHECK(entries.size() == job.commands->keys.size());
  CHECK(deps_.stripes.IndexOf(job.commands->vnode) == index_);
  const Commands& commands = *job.commands;
  const OperationPtr operation = NewOperation(job, id, turn);
  operation->entries = std::move(entries);
  ChooseQuorum(*operation, deps_.settings.rules, *turn.view);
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
  const bool disk_takes_all = !deps_.disk.failed() && !deps_.disk.full();
  const ClusterView& view = *turn.view;
  const bool may_write =
      view.has_single_copies() && !view.paused() && !deps_.cluster.IsDisplaced(entry.key());
  if (!may_write || !disk_takes_all || entry.pins > 0 || IsHeld({{&entry}})) return false;
  Draft draft(entry.record, call.now_ms);
  ++entry.pins;  // pages are looked up meanwhile
  RunOnKey(row, args, draft, call, false, reply);
  --entry.pins;
  if (call.pages != nullptr && (call.pages->missed() > 0 || !draft.pages().pages.empty()))
    return false;
  if (draft.changed()) {
    stripe_.Write(entry, NextAlone(deps_.clock, entry.record, draft.TakeChange(), turn));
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
  if (turn.view->paused() && !deps_.cluster.is_replaced()) return;
  while (const OperationPtr next = queues_.Next()) Begin(next, turn);
  AnswerReaders(turn);
}

void Primary::Begin(const OperationPtr& first, const Turn& turn) {
  CHECK(!first->answered);
  const uint64_t number = queues_.HolderOf(first->entries.front());
  auto& slot = batches_[number];
  CHECK(slot == nullptr);
  slot = std::make_unique<Batch>(stripe_, first->entries);
  Batch& batch = *slot;
  batch.number = number;
  batch.vnode = first->job.commands->vnode;
  batch.replicas = turn.view->ReplicasOf(batch.vnode);
  first->deadline_ms = std::max(first->deadline_ms, std::exchange(first->full_deadline_ms, 0));
  if (!replier_.MayStart(*first, turn)) return End(batch);
  batch.operations.push_back(first);
  Gather(batch, turn);
  if (deps_.cluster.is_replaced()) return PassOn(batch, turn);
  for (const OperationPtr& operation : batch.operations)
    ScheduleTick(batch, operation->deadline_ms);
  if (MayHoldUpLocal(batch, turn)) ScheduleTick(batch, turn.now_ms);
  if (!AwaitsReaders(batch, turn)) Start(batch, turn);
}

// There may be more or fewer of them than when the operations came.
void Primary::TakeReplicas(Batch& batch, const Turn& turn) {
  batch.replicas = turn.view->ReplicasOf(batch.vnode);
  for (const OperationPtr& operation : batch.operations) {
    const uint32_t least = operation->is_guarded ? batch.replicas.Majority() : 1;
    operation->need = std::clamp(operation->need, least, batch.replicas.n());
  }
}

void Primary::Start(Batch& batch, const Turn& turn) {
  CHECK(!batch.operations.empty());
  if (AwaitsFlush(batch, turn)) return;
  if (batch.operations.front()->is_local) return StartLocal(batch, turn);
  TakeReplicas(batch, turn);
  if (!batch.operations.front()->is_guarded) return StartUnguarded(batch, turn);
  if (!batch.replicas.IsMajority(turn.view->ReachableOf(batch.replicas))) {
    return TrySloppyQuorum(batch, turn);
  }
  NeedGrant(batch, turn);
}

// This node holds the vnode no longer: who does is asked instead. A peer hears that when a crash
// cannot bring back what was tried here.
void Primary::PassOn(Batch& batch, const Turn& turn) {
  const Failure why{.epoch = batch.replicas.epoch()};
  for (const OperationPtr& operation : batch.operations) {
    if (operation->answered) continue;
    replier_.Return(*operation, why, operation->undone, turn);
  }
  End(batch);
}

// What they wait for may take long at a node that has left: a part that is kept gets no verdict.
void Primary::PassOnWaiting(const Turn& turn) {
  const Failure why{.epoch = turn.view->dealt_epoch()};
  for (const OperationPtr& operation : queues_.TakeLate(UINT64_MAX)) {
    replier_.Return(*operation, why, operation->undone, turn);
  }
}

void Primary::NeedGrant(Batch& batch, const Turn& turn) {
  TakeReplicas(batch, turn);
  if (!batch.replicas.Has(kSelf)) return PassOn(batch, turn);
  // A node that stands aside does not take the vnode back for commands that came late.
  // Nor does a node compete for a vnode across a broken link.
  const bool defers =
      deps_.cluster.stands_down() ||
      (!turn.view->cuts().empty() && !Sabotaged(deps_.settings.rules.first_alive_is_primary));
  const bool is_anothers = defers && turn.view->PrimaryOf(batch.vnode) != kSelf;
  if (is_anothers && !grants_.Has(batch.vnode, turn)) return PassOn(batch, turn);
  const bool is_free = batch.replicas.size() == 1 || Sabotaged(deps_.settings.rules.grants);
  if (is_free || grants_.Want(batch.vnode, batch.number, turn)) return NeedBase(batch, turn);
  batch.state = State::kGrant;
}

bool Primary::WaitsForGrant(uint64_t batch) const {
  const auto found = batches_.find(batch);
  return found != batches_.end() && found->second->state == State::kGrant;
}

void Primary::OnGrantEnded(uint64_t number, bool granted, const Turn& turn) {
  Batch& batch = *batches_.at(number);
  CHECK(batch.state == State::kGrant);
  const bool has_moved = !batch.replicas.IsSameAs(turn.view->ReplicasOf(batch.vnode));
  if (!granted && has_moved) return NeedGrant(batch, turn);
  granted ? NeedBase(batch, turn) : EndWithoutQuorum(batch, Outcome::kRefused, turn);
}

void Primary::OnPrepared(Peer from, const Prepared& prepared, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  grants_.OnGrantReply(from, prepared, turn);
  Drain(turn);
}

void Primary::End(Batch& batch) {
  SLOW_CHECK(std::ranges::none_of(batch.base.entries(),
                                  [this](CachedRecord* entry) { return queues_.IsFree(entry); }));
  CHECK(batch.write == nullptr || batch.write->batch == &batch);
  EndRound(batch);
  if (batch.write != nullptr) writes_.Remove(*batch.write);
  queues_.Release(batch.base.entries());
  timers_.erase({batch.due_ms, batch.number});
  if (batch.state == State::kHeld)
    locks_.erase({Hash64(batch.operations.front()->job.commands->decision), batch.number});
  awaiting_conclusion_.erase(batch.number);
  lacking_group_.erase(batch.number);
  batches_.erase(batch.number);
}

// Those that have not been answered hear that too few replicas have taken it.
void Primary::EndWithoutQuorum(Batch& batch, Outcome outcome, const Turn& turn) {
  for (const OperationPtr& operation : batch.operations) {
    if (!operation->answered) replier_.AnswerNoQuorum(*operation, outcome, batch.got(), turn);
  }
  End(batch);
}

void Primary::OnTick(const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  grants_.OnTick(turn);
  fetcher_.OnTick(turn);
  TickDue(turn);
  if (deps_.cluster.is_replaced()) PassOnWaiting(turn);
  const uint64_t over_ms = turn.now_ms - deps_.timeout_extension.MoreMs(turn.now_ms);
  for (const OperationPtr& late : queues_.TakeLate(over_ms)) {
    late->full_deadline_ms != 0 ? replier_.AnswerNil(*late, turn)
                                : replier_.AnswerNoQuorum(*late, Outcome::kRefused, 0, turn);
  }
  Drain(turn);
}

void Primary::ScheduleTick(Batch& batch, uint64_t at_ms) {
  if (at_ms >= batch.due_ms) return;
  timers_.erase({batch.due_ms, batch.number});
  timers_.emplace(at_ms, batch.number);
  batch.due_ms = at_ms;
}

void Primary::ScheduleTick(PendingWrite& write, uint64_t at_ms) {
  write.batch != nullptr ? ScheduleTick(*write.batch, at_ms) : writes_.SetDue(write, at_ms);
}

void Primary::TickDue(const Turn& turn) {
  const bool is_new_view =
      std::exchange(ticked_view_, turn.view->version()) != turn.view->version();
  if (std::exchange(looks_at_all_, false) || is_new_view || deps_.cluster.is_replaced()) {
    writes_.ForEach([&](PendingWrite& write) { ScheduleTick(write, turn.now_ms); });
    for (const auto& [number, batch] : batches_) ScheduleTick(*batch, turn.now_ms);
  }
  writes_.ForDue(turn.now_ms, [&](PendingWrite& write) { TickCommand(write, turn); });
  std::vector<uint64_t> due;
  for (; !timers_.empty() && timers_.begin()->first <= turn.now_ms; timers_.erase(timers_.begin()))
    batches_.at(due.emplace_back(timers_.begin()->second))->due_ms = UINT64_MAX;
  std::ranges::sort(due);
  for (const uint64_t number : due) {
    if (const auto batch = batches_.find(number); batch != batches_.end())
      Tick(*batch->second, turn);
  }
}

std::vector<Primary::Batch*> Primary::HoldersOf(const CachedRecords& entries) const {
  std::vector<Batch*> holders;
  for (CachedRecord* entry : entries) {
    if (const uint64_t number = queues_.HolderOf(entry))
      holders.push_back(batches_.at(number).get());
  }
  std::ranges::sort(holders, {}, &Batch::number);
  holders.erase(std::unique(holders.begin(), holders.end()), holders.end());
  return holders;
}

void Primary::RenewDeadlines(Batch& batch, const RequestCost& cost, const Turn& turn) {
  const auto renew = [&](Operation& operation) {
    if (operation.concludes.empty()) ExtendDeadline(&operation.deadline_ms, turn, cost);
  };
  for (const OperationPtr& operation : batch.operations) renew(*operation);
  for (CachedRecord* entry : batch.base.entries()) queues_.ForWaiting(entry, renew);
}

void Primary::Tick(Batch& batch, const Turn& turn) {
  // A worker's time does not count.
  if (const auto& run = batch.operations.front()->long_run;
      run != nullptr && run->commands != nullptr && !run->is_done) {
    RenewDeadlines(batch, {}, turn);
    ScheduleTick(batch, turn.now_ms + kHeldTickMs);
  }
  const uint64_t number = batch.number;
  if (batch.state == State::kWrite) Evaluate(batch, turn);
  if (batches_.contains(number) && batch.state == State::kUnguarded) EvaluateUnguarded(batch, turn);
  if (!batches_.contains(number)) return;
  if (batch.state == State::kWrite && !batch.write->is_sent())
    return ScheduleTick(batch, turn.now_ms);
  const bool writes =
      (batch.state == State::kWrite && !batch.confirming) || batch.state == State::kUnguarded;
  // Cut off from the other sites, it would keep local writes waiting until their own deadlines.
  const bool holds_up =
      batch.state == State::kUnguarded ? HoldsUpLocal(batch, turn) : MayHoldUpLocal(batch, turn);
  if (holds_up) ScheduleTick(batch, turn.now_ms);
  const bool gives_up = holds_up && !batch.replicas.IsMajority(turn.view->AliveOf(batch.replicas));
  const uint64_t over_ms =
      gives_up ? UINT64_MAX : turn.now_ms - deps_.timeout_extension.MoreMs(turn.now_ms);
  const bool is_prepared = batch.state == State::kWrite && batch.write->prepared();
  for (const OperationPtr& operation : batch.operations) {
    if (operation->answered) continue;
    ScheduleTick(batch, operation->deadline_ms);
    if (operation->deadline_ms > over_ms) continue;
    replier_.AnswerNoQuorum(*operation, writes ? Outcome::kUnknown : Outcome::kRefused, batch.got(),
                            turn);
  }
  // A share that is given up stays kept, and is concluded as after a change of primary.
  // Without a majority it makes way for unguarded writes.
  if (is_prepared && !gives_up && batch.replicas.IsMajority(turn.view->ReachableOf(batch.replicas)))
    return;
  // The members do not answer a node that has left, and send it no verdicts.
  const bool is_sent = batch.state == State::kWrite || batch.state == State::kUnguarded;
  if (!is_sent && deps_.cluster.is_replaced()) return PassOn(batch, turn);
  const Operation& first = *batch.operations.front();
  const bool holds_on = batch.state == State::kHeld && first.deadline_ms > over_ms &&
                        turn.view->link_up(first.job.sender);
  if (holds_on) return ScheduleTick(batch, turn.now_ms + kHeldTickMs);
  if (batch.answered()) {
    GiveUpWrite(batch, true);
    return End(batch);
  }
  if (batch.state == State::kAwaitsReplicas) {
    ScheduleTick(batch, turn.now_ms);
    if (!turn.view->paused()) Start(batch, turn);
    return;
  }
  if (batch.state == State::kBase || batch.state == State::kCheck)
    TickQuestion(batch, over_ms, turn);
}

// What only waits, or is kept until its decision is known, may take longer than anybody pauses.
bool Primary::IsAtRest() {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  bool has_commands = false;
  writes_.ForEach([&](const PendingWrite& write) {
    has_commands = has_commands || (write.batch == nullptr && !write.prepared());
  });
  return !has_commands && std::ranges::all_of(batches_, [](const auto& each) {
    const Batch& batch = *each.second;
    const bool waits = batch.state == State::kAwaitsConclusion ||
                       batch.state == State::kAwaitsRecords || batch.state == State::kHeld ||
                       batch.state == State::kAwaitsReplicas || batch.state == State::kPaused;
    return waits || (batch.state == State::kWrite && batch.write->prepared());
  });
}

std::vector<std::string> Primary::KeysInFlight() {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  std::vector<std::string> keys;
  writes_.ForEach([&](const PendingWrite& write) {
    if (write.batch != nullptr) return;
    for (const CachedRecord* entry : write.entries()) keys.emplace_back(entry->key());
  });
  for (const auto& [number, batch] : batches_) {
    for (const CachedRecord* entry : batch->base.entries()) keys.emplace_back(entry->key());
  }
  return keys;
}

void Primary::OnLinkUp() {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  grants_.OnLinkUp();
  fetcher_.OnLinkUp();
  for (auto& [number, batch] : batches_) batch->round_ms = 0;
  looks_at_all_ = true;
}

void Primary::OnGranted(uint32_t vnode, uint64_t actor, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  if (actor != deps_.clock.actor()) grants_.GiveUp(vnode, turn);
}

Primary::Batch* Primary::BatchOf(uint64_t round, State state) {
  const auto found = rounds_.find(round);
  return found == rounds_.end() || found->second->state != state ? nullptr : found->second;
}

void Primary::BeginRound(Batch& batch, State state, const Turn& turn) {
  EndRound(batch);
  batch.state = state;
  batch.round = RoundOf(index_, ++last_round_);
  batch.round_ms = turn.now_ms;
  batch.lacks_group = false;
  const bool is_new = rounds_.emplace(batch.round, &batch).second;
  CHECK(is_new);
  if (state == State::kWrite || state == State::kUnguarded) TimeSent(batch, turn);
  if (state == State::kBase || state == State::kCheck) {
    ScheduleTick(batch, turn.now_ms + AskAgainMs(batch.asked_again, *turn.view));
  }
}

// An operation that is sent again is counted in the queue only once.
void Primary::TimeSent(Batch& batch, const Turn& turn) {
  batch.sent_us = turn.steady_us;
  for (const OperationPtr& operation : batch.operations) {
    const uint64_t arrived_us = std::exchange(operation->arrived_us, 0);
    if (arrived_us != 0) stage_times_.queue.AddSpan(arrived_us, turn.steady_us);
  }
}

void Primary::TimeReplicated(uint64_t& sent_us, const Turn& turn) {
  if (sent_us != 0) stage_times_.replication.AddSpan(std::exchange(sent_us, 0), turn.steady_us);
}

void Primary::EndRound(Batch& batch) {
  if (batch.round != 0) rounds_.erase(batch.round);
  batch.round = 0;
}

}  // namespace kindred
