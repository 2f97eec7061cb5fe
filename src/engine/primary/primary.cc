#include "primary/primary.h"

#include <algorithm>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "base/check.h"
#include "causal/collection_head.h"
#include "command/run_command.h"
#include "primary/flush_checks.h"
#include "request/locate.h"
#include "resp/errors.h"
#include "state/node_pages.h"
#include "store/keys.h"

namespace kindred {
namespace {

// How often a transaction's locks are checked, in case its coordinator has died.
constexpr uint64_t kHeldTickMs = 20;

bool ChangesLargeCollection(const Operation& operation) {
  if ((operation.job.commands->list.front().row->flags & kFlagCollection) == 0) return false;
  const Version* const newest = Newest(operation.entries.front()->record);
  return newest != nullptr && CollectionHead::Of(*newest).pages > 0;
}

// How many replicas have to accept the write. A read-modify-write needs a majority at any W.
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
      locks_(stripe, deps.settings),
      replier_(deps, index),
      tracker_(deps.settings.rules, index, locks_, writes_, replier_),
      pauses_({deps.settings.rules, deps.timeout_extension, stripe, locks_, tracker_}),
      participant_(
          {deps.settings, deps.decisions, grants_, locks_, writes_, unknown_, tracker_, replier_}),
      fast_path_({write_deps_, locks_, writes_, unknown_, tracker_, replier_, pauses_, participant_,
                  stage_times_},
                 index),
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
    tracker_.OnLocalWrite(operation->deadline_ms);
    ticks_all_ = true;  // to find the writes that block it
  }
  pauses_.MakeWayFor(*operation);
  if (!commands.decision.empty()) {
    participant_.Enqueue(operation, turn);
  } else if (!locks_.Enqueue(operation)) {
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
  if (!may_write || !disk_takes_all || entry.pins > 0 ||
      IsHeldByFlush(deps_.holds, deps_.settings.rules, {{&entry}}))
    return false;
  Draft draft(entry.record, call.now_ms);
  HeldRecords held;  // pages are looked up meanwhile
  held.Add(&entry);
  RunOnKey(row, args, draft, call, false, reply);
  if (call.pages != nullptr && call.pages->missed() > 0) return false;
  if (!draft.pages().pages.empty()) {
    if (!WriteAloneWithPages(draft, held, turn)) return false;
  } else if (draft.changed()) {
    stripe_.Write(entry, NextAlone(deps_.clock, entry.record, draft.TakeChange(), turn));
  }
  *after = entry.sequence;
  return true;
}

bool Primary::WriteAloneWithPages(Draft& draft, HeldRecords& held, const Turn& turn) {
  const uint8_t db = FlaggedDbOf(held.entries().front()->key()) | kPageFlag;
  const PageChanges& changes = draft.pages();
  std::string key;
  for (const auto& [number, bytes] : changes.pages) {
    LocateKey(turn.topology(), PageName{changes.tree, number, changes.owner}.Encode(), db, &key);
    CachedRecord* const page = stripe_.Find(key);
    if (page == nullptr || page->pins > 0 || !stripe_.UndecidedOf(*page).empty()) return false;
    held.Add(page);
  }
  absl::InlinedVector<Stripe::Writing, 8> all;
  const auto add = [&](Change change) {
    CachedRecord* const entry = held.entries()[all.size()];
    all.push_back(
        {&stripe_, entry, NextAlone(deps_.clock, entry->record, std::move(change), turn)});
  };
  add(draft.TakeChange());
  for (const auto& [number, bytes] : changes.pages) add(WholePageChange(bytes.get()));
  Stripe::WriteAll(all);
  return true;
}

Record Primary::NextAlone(DotClock& clock, const Record& record, Change change, const Turn& turn) {
  clock.HearRecord(record, turn.now_ms);
  const Dot dot = {clock.actor(), clock.Name(turn.now_ms)};
  change.Complete(Newest(record));
  Version version = VersionOf(dot, std::move(change), /*guarded=*/false);
  // The record has a timestamp of this actor that is too far ahead for the clock to adopt. Its
  // context can be dropped, as there is no other copy.
  if (record.context.Covers(dot)) return Put({}, {}, std::move(version));
  return Put(record, record.context, std::move(version));
}

void Primary::Drain(const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  if (!pauses_.empty()) pauses_.EndExpired(turn);
  // While writes are paused, operations wait for a later tick. A replaced node returns them.
  if (turn.view->paused() && !deps_.cluster.is_replaced()) return;
  while (OperationBatch* const next = locks_.LockNext()) Begin(*next, turn);
  pauses_.AnswerReaders(turn);
}

void Primary::Begin(OperationBatch& batch, const Turn& turn) {
  const OperationPtr first = batch.operations.front();  // it may outlive the batch
  CHECK(!first->answered);
  batch.vnode = first->job.commands->vnode;
  batch.replicas = turn.view->ReplicasOf(batch.vnode);
  first->deadline_ms = std::max(first->deadline_ms, std::exchange(first->full_deadline_ms, 0));
  if (!replier_.MayStart(*first, turn)) return tracker_.End(batch);
  Gather(batch, turn);
  if (deps_.cluster.is_replaced()) return PassOn(batch, turn);
  for (const OperationPtr& operation : batch.operations)
    tracker_.ScheduleTick(batch, operation->deadline_ms);
  if (MayHoldUpLocal(batch, turn)) tracker_.ScheduleTick(batch, turn.now_ms);
  for (size_t i = 0; i < batch.base.size(); ++i) {
    if (batch.base.entries()[i]->is_outline) batch.outlines.push_back(i);
  }
  // A script may read the keys of the other operations.
  const auto has_scripts = [](const OperationPtr& each) {
    return each->job.commands->HasScripts();
  };
  if (!batch.outlines.empty() && std::ranges::any_of(batch.operations, has_scripts))
    return AwaitBodies(batch, turn);
  if (!pauses_.AwaitsReaders(batch, turn)) Start(batch, turn);
}

// The number of replicas may have changed since the operations arrived.
void Primary::TakeReplicas(OperationBatch& batch, const Turn& turn) {
  batch.replicas = turn.view->ReplicasOf(batch.vnode);
  for (const OperationPtr& operation : batch.operations) {
    const uint32_t least = operation->is_guarded ? batch.replicas.Majority() : 1;
    operation->need = std::clamp(operation->need, least, batch.replicas.n());
  }
}

void Primary::Start(OperationBatch& batch, const Turn& turn) {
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

// Returns the operations to their coordinators, which send them to the current primary. The reply
// waits until a crash can no longer restore a write that was undone here.
void Primary::PassOn(OperationBatch& batch, const Turn& turn) {
  const Failure why{.epoch = batch.replicas.epoch()};
  for (const OperationPtr& operation : batch.operations) {
    if (operation->answered) continue;
    replier_.Return(*operation, why, operation->undone, turn);
  }
  tracker_.End(batch);
}

// A node that has left gets no verdicts, so operations behind a prepared share would stay blocked.
void Primary::PassOnWaiting(const Turn& turn) {
  const Failure why{.epoch = turn.view->dealt_epoch()};
  for (const OperationPtr& operation : locks_.TakeLate(UINT64_MAX)) {
    replier_.Return(*operation, why, operation->undone, turn);
  }
}

void Primary::NeedGrant(OperationBatch& batch, const Turn& turn) {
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
  const OperationBatch* const found = locks_.Find(batch);
  return found != nullptr && found->state == State::kGrant;
}

void Primary::OnGrantEnded(uint64_t number, bool granted, const Turn& turn) {
  OperationBatch& batch = locks_.At(number);
  CHECK(batch.state == State::kGrant);
  const bool has_moved = !batch.replicas.IsSameAs(turn.view->ReplicasOf(batch.vnode));
  if (!granted && has_moved) return NeedGrant(batch, turn);
  granted ? NeedBase(batch, turn) : tracker_.EndWithoutQuorum(batch, Outcome::kRefused, turn);
}

void Primary::OnPrepared(Peer from, const Prepared& prepared, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  grants_.OnGrantReply(from, prepared, turn);
  Drain(turn);
}

void Primary::OnTick(const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  grants_.OnTick(turn);
  fetcher_.OnTick(turn);
  TickDue(turn);
  if (deps_.cluster.is_replaced()) PassOnWaiting(turn);
  const uint64_t over_ms = turn.now_ms - deps_.timeout_extension.MoreMs(turn.now_ms);
  for (const OperationPtr& late : locks_.TakeLate(over_ms)) {
    late->full_deadline_ms != 0 ? replier_.AnswerNil(*late, turn)
                                : replier_.AnswerNoQuorum(*late, Outcome::kRefused, 0, turn);
  }
  Drain(turn);
}

void Primary::TickDue(const Turn& turn) {
  const bool is_new_view =
      std::exchange(ticked_view_, turn.view->version()) != turn.view->version();
  if (std::exchange(ticks_all_, false) || is_new_view || deps_.cluster.is_replaced()) {
    writes_.ForEach([&](PendingWrite& write) { tracker_.ScheduleTick(write, turn.now_ms); });
    locks_.ForEachHolder([&](OperationBatch& batch) { tracker_.ScheduleTick(batch, turn.now_ms); });
  }
  writes_.ForDue(turn.now_ms, [&](PendingWrite& write) { fast_path_.Tick(write, turn); });
  for (const uint64_t number : tracker_.TakeDue(turn.now_ms)) {
    if (OperationBatch* const batch = locks_.Find(number)) Tick(*batch, turn);
  }
}

void Primary::RenewDeadlines(OperationBatch& batch, const RequestCost& cost, const Turn& turn) {
  const auto renew = [&](Operation& operation) {
    if (operation.concludes.empty()) ExtendDeadline(&operation.deadline_ms, turn, cost);
  };
  for (const OperationPtr& operation : batch.operations) renew(*operation);
  for (CachedRecord* entry : batch.base.entries()) locks_.ForWaiting(entry, renew);
}

void Primary::Tick(OperationBatch& batch, const Turn& turn) {
  // A worker's time does not count.
  if (const auto& run = batch.operations.front()->long_run;
      run != nullptr && run->commands != nullptr && !run->is_done) {
    RenewDeadlines(batch, {}, turn);
    tracker_.ScheduleTick(batch, turn.now_ms + kHeldTickMs);
  }
  const uint64_t number = batch.number;
  if (batch.state == State::kWrite) Evaluate(batch, turn);
  if (locks_.Find(number) != nullptr && batch.state == State::kUnguarded)
    EvaluateUnguarded(batch, turn);
  if (locks_.Find(number) == nullptr) return;
  if (batch.state == State::kWrite && !batch.write->is_sent())
    return tracker_.ScheduleTick(batch, turn.now_ms);
  const bool writes =
      (batch.state == State::kWrite && !batch.confirming) || batch.state == State::kUnguarded;
  // Cut off from the other sites, it would keep local writes waiting until their own deadlines.
  const bool holds_up =
      batch.state == State::kUnguarded ? HoldsUpLocal(batch, turn) : MayHoldUpLocal(batch, turn);
  if (holds_up) tracker_.ScheduleTick(batch, turn.now_ms);
  const bool gives_up = holds_up && !batch.replicas.IsMajority(turn.view->AliveOf(batch.replicas));
  const uint64_t over_ms =
      gives_up ? UINT64_MAX : turn.now_ms - deps_.timeout_extension.MoreMs(turn.now_ms);
  const bool is_prepared = batch.state == State::kWrite && batch.write->prepared();
  for (const OperationPtr& operation : batch.operations) {
    if (operation->answered) continue;
    tracker_.ScheduleTick(batch, operation->deadline_ms);
    if (operation->deadline_ms > over_ms) continue;
    replier_.AnswerNoQuorum(*operation, writes ? Outcome::kUnknown : Outcome::kRefused, batch.got(),
                            turn);
  }
  // An abandoned share stays prepared, and is recovered as after a change of primary. It is
  // abandoned if it has no majority, so that unguarded writes can have its keys.
  if (is_prepared && !gives_up && batch.replicas.IsMajority(turn.view->ReachableOf(batch.replicas)))
    return;
  // The members do not answer a node that has left, and send it no verdicts.
  const bool is_sent = batch.state == State::kWrite || batch.state == State::kUnguarded;
  if (!is_sent && deps_.cluster.is_replaced()) return PassOn(batch, turn);
  const Operation& first = *batch.operations.front();
  const bool holds_on = batch.state == State::kHeld && first.deadline_ms > over_ms &&
                        turn.view->link_up(first.job.sender) && !participant_.MayDeadlock(batch);
  if (holds_on) return tracker_.ScheduleTick(batch, turn.now_ms + kHeldTickMs);
  if (batch.answered()) {
    GiveUpWrite(batch, true);
    return tracker_.End(batch);
  }
  if (batch.state == State::kAwaitsReplicas) {
    tracker_.ScheduleTick(batch, turn.now_ms);
    if (!turn.view->paused()) Start(batch, turn);
    return;
  }
  if (batch.state == State::kBase || batch.state == State::kCheck)
    TickQuestion(batch, over_ms, turn);
}

// Blocked batches and prepared shares do not count, as they may outlast any pause of writes.
bool Primary::IsAtRest() {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  bool is_at_rest = true;
  writes_.ForEach([&](const PendingWrite& write) {
    if (write.batch == nullptr && !write.prepared()) is_at_rest = false;
  });
  locks_.ForEachHolder([&](const OperationBatch& batch) {
    const bool waits = batch.state == State::kAwaitsConclusion ||
                       batch.state == State::kAwaitsRecords || batch.state == State::kHeld ||
                       batch.state == State::kAwaitsReplicas || batch.state == State::kPaused;
    const bool is_prepared = batch.state == State::kWrite && batch.write->prepared();
    if (!waits && !is_prepared) is_at_rest = false;
  });
  return is_at_rest;
}

bool Primary::HasUnknown() {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  bool has_unlogged = false;
  writes_.ForEach(
      [&](const PendingWrite& write) { has_unlogged = has_unlogged || write.is_unlogged(); });
  return !unknown_.empty() ||
         (has_unlogged && !Sabotaged(deps_.settings.rules.unlogged_is_unknown));
}

std::vector<std::string> Primary::KeysInFlight() {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  std::vector<std::string> keys;
  writes_.ForEach([&](const PendingWrite& write) {
    if (write.batch != nullptr) return;
    for (const CachedRecord* entry : write.entries()) keys.emplace_back(entry->key());
  });
  locks_.ForEachHolder([&](const OperationBatch& batch) {
    for (const CachedRecord* entry : batch.base.entries()) keys.emplace_back(entry->key());
  });
  return keys;
}

void Primary::Resume(uint64_t ticket, const Turn& turn) {
  if (pauses_.Expire(ticket)) Drain(turn);
}

bool Primary::OnVerdict(const Verdict& verdict, size_t* keys_left, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  return idle() || participant_.OnVerdict(verdict, keys_left, turn);
}

void Primary::OnInDoubt(const std::string& decision, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  participant_.OnInDoubt(decision, turn);
  Drain(turn);
}

void Primary::ListPrepared(std::set<std::string>* decisions) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  participant_.ListPrepared(decisions);
}

void Primary::OnLinkUp() {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  grants_.OnLinkUp();
  fetcher_.OnLinkUp();
  locks_.ForEachHolder([](OperationBatch& batch) { batch.round_ms = 0; });
  ticks_all_ = true;
}

void Primary::OnGranted(uint32_t vnode, uint64_t actor, const Turn& turn) {
  SLOW_CHECK(stripe_.mutex().IsHeld());
  if (actor != deps_.clock.actor()) grants_.GiveUp(vnode, turn);
}

// An operation that is sent again is counted in the queue only once.
void Primary::TimeSent(OperationBatch& batch, const Turn& turn) {
  batch.sent_us = turn.steady_us;
  for (const OperationPtr& operation : batch.operations) {
    const uint64_t arrived_us = std::exchange(operation->arrived_us, 0);
    if (arrived_us != 0) stage_times_.queue.AddSpan(arrived_us, turn.steady_us);
  }
}

}  // namespace kindred
