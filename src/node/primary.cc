#include "node/primary.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "command/run_command.h"
#include "node/primary_work.h"
#include "node/shared.h"
#include "store/keys.h"

namespace kindred {
namespace {

// Replicas that have to take what an operation writes. What reads before it writes needs a
// majority, whatever was asked for.
uint32_t NeedOf(const Operation& operation, const ReplicaSet& replicas) {
  const uint32_t need = std::min(operation.need, replicas.n());
  const bool as_asked =
      operation.context.has_value() || (operation.commands->IsBlind() && !operation.confirm);
  return as_asked ? need : std::max(need, replicas.Majority());
}

}  // namespace

Primary::Primary(Stripe& stripe, Shared& shared, uint32_t index)
    : stripe_(stripe),
      shared_(shared),
      index_(index),
      grants_(stripe, shared, index, *this),
      queues_(shared.settings().waiting_ops_max) {
  CHECK(index < kRoundBit);
}

Primary::~Primary() = default;

void Primary::Run(OperationPtr operation, const Turn& turn) {
  const Commands& commands = *operation->commands;
  const ReplicaSet& replicas = turn.view->ReplicasOf(commands.vnode);
  operation->need = NeedOf(*operation, replicas);
  operation->is_guarded = !operation->context.has_value() && operation->need >= replicas.Majority();
  const bool is_part = !commands.decision.empty();
  if (is_part && EndHeld(commands.decision, commands.vnode)) {
    queues_.AddFirst(operation);
  } else if (is_part && GivesWay(*operation)) {
    AnswerNil(*operation, turn);
  } else if (!queues_.Add(operation)) {
    Refuse(*operation, "TRYAGAIN too many commands wait for this key; nothing was done", turn);
  }
  Drain(turn);
}

bool Primary::TryAlone(CachedRecord& entry, const CommandRow& row, Args args, const Call& call,
                       const Turn& turn, ReplyWriter& reply, uint64_t* after) {
  const bool disk_takes_all = !shared_.disk_failed() && !shared_.disk_full();
  const ClusterView& view = *turn.view;
  const bool may_write =
      view.has_single_copies() && !view.paused() && !shared_.IsDisplaced(entry.key());
  if (!may_write || !disk_takes_all || entry.pins > 0) return false;
  Draft draft(entry.record, call.now_ms);
  RunOnKey(row, args, draft, call, false, reply);
  if (draft.changed()) {
    stripe_.Write(entry, NextAlone(shared_, entry.record, draft.TakeChange(), turn));
  }
  *after = entry.sequence;
  return true;
}

Record Primary::NextAlone(Shared& shared, const Record& record, Change change, const Turn& turn) {
  shared.clock().HearRecord(record, turn.now_ms);
  const Dot dot = {shared.actor(), shared.clock().Name(turn.now_ms)};
  change.Complete(Newest(record));
  return Put(record, record.context, VersionOf(dot, std::move(change), /*guarded=*/false));
}

void Primary::Drain(const Turn& turn) {
  // The next tick finds what waits. Who has left does nothing of it any more.
  if (turn.view->paused() && !shared_.is_replaced()) return;
  while (const OperationPtr next = queues_.Next()) Begin(next, turn);
}

// Guarded operations on one key run together, as many as wait one behind the other.
void Primary::Begin(const OperationPtr& first, const Turn& turn) {
  auto& slot = works_[++last_work_];
  slot = std::make_unique<Work>();
  Work& work = *slot;
  work.number = last_work_;
  work.vnode = first->commands->vnode;
  work.replicas = turn.view->ReplicasOf(work.vnode);
  for (CachedRecord* entry : first->entries) work.parts.emplace_back().entry = entry;
  if (MayStart(*first, turn)) work.batch.push_back(first);
  const auto joins = [&](const Operation* next) {
    return next != nullptr && next->entries.size() == 1 && next->commands->MayFollow() &&
           next->is_guarded;
  };
  const CachedRecord* key = first->entries.front();
  if (joins(first.get()) && work.replicas.IsMajority(turn.view->ReachableOf(work.replicas))) {
    while (work.batch.size() < shared_.settings().batch_ops_max && joins(queues_.FirstOf(key))) {
      OperationPtr next = queues_.TakeFirstOf(key);
      if (MayStart(*next, turn)) work.batch.push_back(std::move(next));
    }
  }
  if (work.batch.empty()) return End(work);
  if (shared_.is_replaced()) return PassOn(work, turn);
  for (const OperationPtr& operation : work.batch) LookAt(operation->deadline_ms);
  Start(work, turn);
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
  TakeReplicas(work, turn);
  if (!work.batch.front()->is_guarded) return StartUnguarded(work, turn);
  if (!work.replicas.IsMajority(turn.view->ReachableOf(work.replicas))) {
    return LetStandIn(work, turn);
  }
  NeedGrant(work, turn);
}

// This node holds the vnode no longer: who does is asked instead.
void Primary::PassOn(Work& work, const Turn& turn) {
  const std::string epoch = std::to_string(work.replicas.epoch());
  for (const OperationPtr& operation : work.batch) {
    if (!operation->answered) Answer(*operation, Outcome::kNotHere, epoch, 0, turn);
  }
  End(work);
}

void Primary::NeedGrant(Work& work, const Turn& turn) {
  TakeReplicas(work, turn);
  if (!work.replicas.Has(kSelf)) return PassOn(work, turn);
  const bool is_free = work.replicas.size() == 1 || !shared_.settings().rules.grants;
  if (is_free || grants_.Want(work.vnode, work.number, turn)) return NeedBase(work, turn);
  work.state = State::kGrant;
}

bool Primary::WaitsForGrant(uint64_t work) const {
  const auto found = works_.find(work);
  return found != works_.end() && found->second->state == State::kGrant;
}

void Primary::OnGrantEnded(uint64_t number, bool granted, const Turn& turn) {
  Work& work = *works_.at(number);
  const bool has_moved = !work.replicas.IsSameAs(turn.view->ReplicasOf(work.vnode));
  if (!granted && has_moved) return NeedGrant(work, turn);
  granted ? NeedBase(work, turn) : Refuse(work, turn);
}

void Primary::OnPrepared(Peer from, const Prepared& prepared, const Turn& turn) {
  grants_.OnPrepared(from, prepared, turn);
  Drain(turn);
}

void Primary::Compute(Work& work, bool validated, const Turn& turn) {
  if (work.confirming) {
    const bool unknown = unknown_.contains(work.parts.front().entry->key());
    const bool decided = !unknown && (validated || !work.differs());
    return decided ? WriteUnguarded(work, true, turn) : Write(work, {}, turn);
  }
  if (!work.batch.front()->concludes.empty()) return ComputeConclusion(work, turn);
  const bool is_located = work.batch.front()->commands->IsLocatedBy(turn.view->topology());
  if (!is_located) return Refuse(work, turn);
  Drafts drafts;
  for (const Work::Part& part : work.parts) drafts.emplace_back(part.base(), turn.time_ms);
  Call call;
  call.now_ms = turn.time_ms;
  call.epoch_ms = shared_.set_back_ms();
  call.value_bytes_max = shared_.settings().value_bytes_max;
  call.topology = &turn.view->topology();
  call.is_full = shared_.eviction().room() == Eviction::Room::kNone;
  bool leaves_trace = false;
  for (const OperationPtr& operation : work.batch) {
    if (!operation->answered && !MayRun(work, operation->once)) {
      Answer(*operation, Outcome::kNotHere, {}, 0, turn);
    }
    if (operation->answered) continue;
    operation->reply.clear();
    operation->lookups = {};
    call.lookups = &operation->lookups;
    operation->events.clear();
    call.events = shared_.ListenTo(&operation->events);
    if (operation->commands->HasScripts()) {
      operation->script = std::make_unique<ScriptContext>();
      operation->script->scripts = &shared_.scripts();
    }
    call.script = operation->script.get();
    const bool lacks = !RunCommands(*operation->commands, drafts, call, false, &operation->reply);
    if (lacks && shared_.settings().rules.widen_scripts) {
      // A script, which runs by itself.
      Answer(*operation, Outcome::kWants, operation->script->wants.Encode(), 0, turn);
      break;
    }
    // What two nodes have is written also if it changes nothing, so that the other one finds out
    // that it has been run.
    leaves_trace = leaves_trace || operation->once.second;
  }
  if (work.answered()) return End(work);
  const bool changed =
      std::any_of(drafts.begin(), drafts.end(), [](const Draft& draft) { return draft.changed(); });
  if (changed) {
    std::vector<Change> changes;
    for (Draft& draft : drafts) changes.push_back(draft.TakeChange());
    return Write(work, std::move(changes), turn);
  }
  // What is only read is written as it is, so that it stays so until all is decided.
  const Operation& first = *work.batch.front();
  const bool is_nil = first.reply.starts_with("*-1") || first.reply.starts_with('_');
  const bool holds = first.commands->HoldsKeys();
  if (!first.commands->decision.empty() && !is_nil && !holds) return Write(work, {}, turn);
  if (validated && !leaves_trace) {
    uint64_t after = 0;
    for (const Work::Part& part : work.parts) after = std::max(after, part.entry->sequence);
    for (const OperationPtr& operation : work.batch) {
      if (operation->answered) continue;
      Answer(*operation, Outcome::kDone, std::move(operation->reply), after, turn);
    }
    if (!holds || IsOver(first.commands->decision)) return End(work);
    EndRound(work);
    work.state = State::kHeld;
    return;
  }
  // What the commands saw has to be what a quorum has.
  if (!work.differs() && !leaves_trace) return AskOthers(work, State::kCheck, turn);
  Write(work, {}, turn);
}

// Whether no other node can have run the command, or will. Whoever runs it has heard `sent` and
// names a later dot; and of two guarded writes of one key the later one was computed from a record
// that has the earlier one's dot. A flush takes away what would show that.
bool Primary::MayRun(const Work& work, const Once& once) const {
  if (once.sent == 0 || !shared_.settings().rules.run_once) return true;
  return std::all_of(work.parts.begin(), work.parts.end(), [&](const Work::Part& part) {
    const Context& seen = part.base().context;
    return stripe_.flushed(DbOf(part.entry->key())) <= once.sent &&
           std::all_of(seen.begin(), seen.end(), [&](const Dot& dot) {
             return dot.actor == shared_.actor() || dot.time <= once.sent;
           });
  });
}

void Primary::End(Work& work) {
  EndRound(work);
  CachedRecords entries;
  for (const Work::Part& part : work.parts) entries.push_back(part.entry);
  queues_.Release(entries);
  works_.erase(work.number);
}

// Whether it would wait for an earlier transaction (node/decisions.h).
bool Primary::GivesWay(const Operation& part) const {
  const auto is_earlier = [&](const Operation& other) {
    return other.commands != nullptr && !other.commands->decision.empty() &&
           IsEarlier(other.commands->decision, part.commands->decision);
  };
  const auto is_its = [&](const Work::Part& other) {
    return std::ranges::find(part.entries, other.entry) != part.entries.end();
  };
  return std::ranges::any_of(works_,
                             [&](const auto& each) {
                               const Work& work = *each.second;
                               return is_earlier(*work.batch.front()) &&
                                      std::ranges::any_of(work.parts, is_its);
                             }) ||
         std::ranges::any_of(part.entries, [&](const CachedRecord* entry) {
           return queues_.AnyWaits(entry, is_earlier);
         });
}

bool Primary::EndHeld(const std::string& decision, uint32_t vnode) {
  const auto found = std::ranges::find_if(works_, [&](const auto& each) {
    const Work& work = *each.second;
    return work.state == State::kHeld && work.vnode == vnode &&
           work.batch.front()->commands->decision == decision;
  });
  if (found == works_.end()) return false;
  End(*found->second);
  return true;
}

void Primary::OnTick(const Turn& turn) {
  grants_.OnTick(turn);
  const bool looks = turn.now_ms >= look_at_ms_;
  if (looks) look_at_ms_ = UINT64_MAX;
  for (auto each = works_.begin(); looks && each != works_.end();) {
    const uint64_t number = each->first;
    Tick(*each->second, turn);  // it may end, and others with it
    each = works_.upper_bound(number);
  }
  const uint64_t over_ms = turn.now_ms - shared_.patience().MoreMs(turn.now_ms);
  for (const OperationPtr& late : queues_.TakeLate(over_ms)) {
    AnswerNoQuorum(*late, Outcome::kRefused, 0, turn);
  }
  Drain(turn);
}

void Primary::Tick(Work& work, const Turn& turn) {
  const uint64_t number = work.number;
  if (work.state == State::kWrite) Evaluate(work, turn);
  if (works_.contains(number) && work.state == State::kUnguarded) EvaluateUnguarded(work, turn);
  if (!works_.contains(number)) return;
  const bool writes =
      (work.state == State::kWrite && !work.confirming) || work.state == State::kUnguarded;
  const uint64_t over_ms = turn.now_ms - shared_.patience().MoreMs(turn.now_ms);
  const bool is_kept = work.state == State::kWrite && work.write->kept();
  for (const OperationPtr& operation : work.batch) {
    if (operation->answered) continue;
    LookAt(operation->deadline_ms);
    if (operation->deadline_ms > over_ms) continue;
    AnswerNoQuorum(*operation, writes ? Outcome::kUnknown : Outcome::kRefused, work.got(), turn);
  }
  if (is_kept) return;
  const uint64_t until_ms = work.batch.front()->deadline_ms;
  if (work.state == State::kHeld && until_ms > over_ms) return LookAt(until_ms);
  if (work.answered()) {
    GiveUpWrite(work, true);
    return End(work);
  }
  if (work.state == State::kAwaitsReplicas) {
    LookAt(turn.now_ms);
    return Start(work, turn);
  }
  const bool asks = work.state == State::kBase || work.state == State::kCheck;
  const uint64_t ask_at_ms = work.round_ms + AskAgainMs(work.asked_again);
  if (asks) LookAt(ask_at_ms);
  if (!asks || turn.now_ms < ask_at_ms) return;
  ++work.asked_again;
  EndRound(work);
  if (!grants_.Has(work.vnode, turn)) return NeedGrant(work, turn);  // without it no word counts
  work.state == State::kBase ? NeedBase(work, turn) : AskOthers(work, State::kCheck, turn);
}

// What only waits, or is kept until its decision is known, may take longer than anybody pauses.
bool Primary::IsAtRest() const {
  return std::ranges::all_of(works_, [](const auto& each) {
    const Work& work = *each.second;
    const bool waits = work.state == State::kAwaitsConclusion || work.state == State::kHeld ||
                       work.state == State::kAwaitsReplicas;
    return waits || (work.state == State::kWrite && work.write->kept());
  });
}

std::vector<std::string> Primary::KeysInWork() const {
  std::vector<std::string> keys;
  for (const auto& [number, work] : works_) {
    for (const Work::Part& part : work->parts) keys.emplace_back(part.entry->key());
  }
  return keys;
}

void Primary::OnLinkUp() {
  grants_.OnLinkUp();
  for (auto& [number, work] : works_) work->round_ms = 0;
  look_at_ms_ = 0;
}

void Primary::OnGranted(uint32_t vnode, uint64_t actor, const Turn& turn) {
  if (actor != shared_.actor()) grants_.GiveUp(vnode, turn);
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
  rounds_[work.round] = &work;
  if (state == State::kBase || state == State::kCheck) {
    LookAt(turn.now_ms + AskAgainMs(work.asked_again));
  }
}

void Primary::EndRound(Work& work) {
  if (work.round != 0) rounds_.erase(work.round);
  work.round = 0;
}

}  // namespace kindred
