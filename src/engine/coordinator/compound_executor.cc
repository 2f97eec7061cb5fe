#include "coordinator/compound_executor.h"

#include <algorithm>
#include <deque>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "base/hash.h"
#include "coordinator/group_queue.h"
#include "hold/barrier.h"
#include "loop/job_ids.h"
#include "request/locate.h"
#include "request/settings.h"
#include "resp/errors.h"
#include "routing/router.h"
#include "script/script_call.h"
#include "script/scripts.h"
#include "state/dot_clock.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint32_t kRunsMax = 64;  // for a script that misses other inputs each time
// Work on so many keys may stall a loop for a millisecond.
constexpr uint64_t kListedKeysPerMs = 20;
// After so many runs, or with so many keys, dry runs find the rest.
constexpr uint32_t kDiscoverAfterRuns = 5;
constexpr size_t kDiscoverAboveKeys = 1000;
// In a cluster a script that has found more keys runs on a worker, and writes them in parts.
constexpr size_t kFoundKeysOnLoopMax = 2000;

// Found keys that are sent to a primary, with each script of a transaction.
constexpr size_t kSentKeysMax = 100'000;

// A script has its own limit of time.
bool IsTooLongForLoop(const Commands& commands) {
  return commands.list.size() > kKeysOnLoopMax ||
         (commands.keys.size() > kKeysOnLoopMax && !commands.HasScripts());
}

// A slow script takes no locks, as others would wait for as long as it computes. Under a barrier
// there are no others.
GroupQueue::Locks LocksOf(const Job& group, const Rules& rules) {
  GroupQueue::Locks locks;
  if (group.needs->is_slow || group.needs->barrier != nullptr ||
      (IsLarge(group) && Sabotaged(rules.queue_large)))
    return locks;
  for (std::string_view key : group.commands->keys)
    locks.push_back(Hash64(key.substr(kRecordKeyPrefixBytes), FlaggedDbOf(key)));
  for (const MissingInputs::Key& key : group.needs->keys) locks.push_back(Hash64(key.name, key.db));
  return locks;
}

// The same commands, with what `edit` makes of the calls of their scripts.
std::shared_ptr<const Commands> WithCalls(
    const Commands& before, const Topology& topology,
    absl::FunctionRef<void(size_t command, ScriptCall&)> edit) {
  std::deque<ScriptWords> words;
  std::vector<Request::Command> commands;
  for (const Commands::Command& each : before.list) {
    commands.push_back({each.row, each.args.args(), each.db, each.protocol});
    ScriptCall call;
    if (each.row->kind != RowKind::kScript || !ReadScriptCall(each.args.args(), &call)) continue;
    edit(commands.size() - 1, call);
    commands.back().args = words.emplace_back(call).args();
  }
  std::vector<Request::Watch> watches;
  for (const Commands::Watch& watch : before.watches) {
    const auto key = SplitRecordKey(before.keys[watch.key]);
    watches.push_back({key->key, key->db, watch.state});
  }
  const std::shared_ptr<Commands> after =
      LocateCommands(topology, commands, watches, before.multi, before.protocol);
  after->is_segment = before.is_segment;
  after->reply_bytes_max = before.reply_bytes_max;
  return after;
}

}  // namespace

CompoundExecutor::CompoundExecutor(const Deps& deps, Job job) : deps_(deps), job_(std::move(job)) {
  needs_->choices.seed = deps.ids.Next() ^ deps.clock.actor();
  needs_->is_long = IsTooLongForLoop(*job_.commands);
}

void CompoundExecutor::Run(const Turn& turn) {
  const bool may_have_primary =
      !IsTooLongForLoop(*job_.commands) && !needs_->is_slow && needs_->queries == nullptr &&
      needs_->keys.size() * job_.commands->list.size() <= kSentKeysMax &&
      std::ranges::none_of(job_.commands->list, &Commands::Command::protocol) && HasOneVnode(turn);
  if (!may_have_primary) return RunHere(turn);
  Job attempt = Attempt();
  if (!needs_->keys.empty()) {
    attempt.commands = WithCalls(*job_.commands, turn.topology(), [this](size_t, ScriptCall& call) {
      for (const MissingInputs::Key& key : needs_->keys) {
        if (!IsPageDb(key.db)) call.keys.push_back({key.name, key.db});
      }
    });
  }
  deps_.router.Send(std::move(attempt), {}, turn);
}

bool CompoundExecutor::HasOneVnode(const Turn& turn) const {
  const auto& declared = job_.commands->keys;
  if (needs_->keys.empty()) return turn.view->CommonVnode(declared).has_value();
  const Job group = WithNeeds(job_.Part(job_.commands, nullptr), needs_);
  return turn.view->CommonVnode(GroupKeys({&group, 1}, turn.topology()).record_keys()).has_value();
}

void CompoundExecutor::RunHere(const Turn& turn) {
  Job group = WithNeeds(Attempt(), needs_);
  group.is_abandoned = is_abandoned_;
  group.client_loop = turn.loop;
  group.consistency.strict = true;  // guarded writes need a base from a strict quorum
  if (turn.view->is_alone() && !needs_->locks_keys)
    return std::make_shared<LockedRun>(deps_.locked_run, std::move(group), turn)->Run(turn);
  GroupQueue::Locks locks = LocksOf(group, deps_.settings.rules);
  deps_.transactions.Add(std::move(group), std::move(locks), turn);
}

Job CompoundExecutor::Attempt() {
  return job_.Part(job_.commands,
                   [self = shared_from_this()](JobResult&& result, const Turn& then) {
                     self->OnRan(std::move(result), then);
                   });
}

void CompoundExecutor::OnRan(JobResult&& result, const Turn& turn) {
  if (needs_->is_slow) ExtendDeadline(&job_.deadline_ms, turn);
  if (result.outcome == Outcome::kNotHere) return RunHere(turn);
  if (needs_->barrier != nullptr && result.failure.reason == FailureReason::kNoWaitAbort)
    return OnLockLapsed(turn);
  if (result.outcome != Outcome::kWants) return End(std::move(result), turn);
  MissingInputs wants;
  if (++runs_ > kRunsMax || !MissingInputs::Decode(result.reply, &wants)) {
    return Refuse("ERR the script wants other keys each time that it runs; nothing was done", turn);
  }
  if (job_.commands->is_segment && (wants.time || wants.queries))
    return End(JobResult::Failed({FailureReason::kRejected}), turn);
  ExtendDeadline(&job_.deadline_ms, turn);
  // The first overrun may be due to preemption. A script that is marked slow loses all conflicts,
  // so that takes a second one.
  if (wants.time && std::exchange(has_wanted_time_, true)) needs_->is_slow = true;
  const std::string_view refusal =
      wants.source ? AddSource(wants.command, turn) : AddKeys(wants.keys);
  if (!refusal.empty()) return Refuse(refusal, turn);
  const bool wants_keys =
      std::ranges::any_of(wants.keys, [](const auto& key) { return !IsPageDb(key.db); });
  const bool discovers =
      (wants.queries || wants_keys) && (runs_ >= kDiscoverAfterRuns || keys() > kDiscoverAboveKeys);
  if (!wants.queries) return discovers ? Discover(turn) : Run(turn);
  if (needs_->queries == nullptr) needs_->queries = NewQueries();
  needs_->queries->wants_lock ? Lock(discovers, turn) : AnswerQueries(discovers, turn);
}

void CompoundExecutor::AnswerQueries(bool discovers, const Turn& turn) {
  const auto go_on = [self = shared_from_this(), discovers](JobResult&& asked, const Turn& then) {
    if (asked.failure) return self->End(std::move(asked), then);
    if (const auto& barrier = self->needs_->barrier)
      barrier->LengthenLease(self->needs_->queries->ListedKeys() / kListedKeysPerMs, then);
    ExtendDeadline(&self->job_.deadline_ms, then);
    discovers ? self->Discover(then) : self->Run(then);
  };
  std::make_shared<QueryRun>(deps_.query_run, job_, needs_->queries, go_on)->Run(turn);
}

void CompoundExecutor::Lock(bool discovers, const Turn& turn) {
  needs_->queries->lacks_lock = needs_->queries->wants_lock = false;
  if (!Sabotaged(deps_.settings.rules.list_anew)) needs_->queries->ForgetKeys();
  job_.consistency.read = Level::Quorum();  // A single replica may lack keys.
  const auto go_on = [self = shared_from_this(), discovers](JobResult&& refusal, const Turn& then) {
    if (refusal.failure) return self->End(std::move(refusal), then);
    self->needs_->barrier->LengthenLease(self->keys() / kListedKeysPerMs, then);
    self->AnswerQueries(discovers, then);
  };
  needs_->barrier = std::make_shared<Barrier>(
      deps_.holder, Barrier::Terms{.lapses = lapses_, .connection = job_.connection}, turn);
  needs_->barrier->Begin(go_on, turn);
}

void CompoundExecutor::Unlock(const Turn& turn) {
  if (needs_->barrier != nullptr) std::exchange(needs_->barrier, nullptr)->Release(turn);
}

void CompoundExecutor::OnLockLapsed(const Turn& turn) {
  if (++lapses_ > Barrier::kLapsesMax)
    return End(JobResult::Failed({FailureReason::kContended}), turn);
  Unlock(turn);
  Lock(false, turn);
}

std::shared_ptr<ScriptQueries> CompoundExecutor::NewQueries() const {
  auto queries = std::make_shared<ScriptQueries>();
  queries->cluster_face = job_.caller != nullptr && job_.caller->cluster_face;
  queries->lacks_lock = !Sabotaged(deps_.settings.rules.lock_to_flush);
  return queries;
}

// If an earlier discovery has missed keys, the own copy may be behind.
void CompoundExecutor::Discover(const Turn& turn) {
  if (job_.commands->is_segment) return End(JobResult::Failed({FailureReason::kRejected}), turn);
  const bool checks_own = std::exchange(has_discovered_, true) && !turn.view->is_alone();
  const std::shared_ptr<ScriptQueries> queries =
      needs_->queries != nullptr ? needs_->queries : NewQueries();
  const auto go_on = [self = shared_from_this(), queries](JobResult&& result,
                                                          const std::vector<MissingInputs>& wants,
                                                          const Turn& then) {
    if (result.failure) return self->End(std::move(result), then);
    for (const MissingInputs& each : wants) {
      const std::string_view error = self->AddKeys(each.keys);
      if (!error.empty()) return self->Refuse(error, then);
    }
    if (queries->size() > 0) self->needs_->queries = queries;
    const bool is_large = self->keys() > kFoundKeysOnLoopMax;
    if (is_large && !then.view->is_alone()) self->needs_->is_slow = true;
    ExtendDeadline(&self->job_.deadline_ms, then);
    self->Run(then);
  };
  std::make_shared<KeyDiscovery>(deps_.key_discovery, job_, queries, checks_own, go_on)->Run(turn);
}

std::string_view CompoundExecutor::AddKeys(std::span<const MissingInputs::Key> more) {
  needs_->AddKeys(more);
  const bool is_too_large = keys() > kScriptKeysMax || needs_->key_bytes > kScriptKeyBytesMax;
  return is_too_large ? kScriptTooLarge : std::string_view();
}

// The script has been removed, or the other node has not heard of it yet. It may lack later
// ones as well.
std::string_view CompoundExecutor::AddSource(size_t command, const Turn& turn) {
  const Commands& before = *job_.commands;
  ScriptCall call;
  if (command >= before.list.size() || !ReadScriptCall(before.list[command].args.args(), &call)) {
    return "ERR a malformed call of a script";
  }
  if (call.is_function)
    return deps_.scripts.libraries()->Find(call.sha) == nullptr ? kNoFunction : kFunctionNotYet;
  absl::flat_hash_map<std::string, std::shared_ptr<const Script>> sent;  // by digest
  if (deps_.scripts.Find(call.sha) == nullptr) return kNoScript;
  job_.commands = WithCalls(before, turn.topology(), [&](size_t each, ScriptCall& its) {
    if (each < command || its.is_function) return;
    const auto [script, is_first] = sent.try_emplace(std::string(its.sha));
    if (is_first) script->second = deps_.scripts.Find(its.sha);
    if (is_first && script->second != nullptr) its.source = script->second->source;
  });
  return {};
}

void CompoundExecutor::Refuse(std::string_view error, const Turn& turn) {
  End(JobResult::Rejected(error), turn);
}

void CompoundExecutor::End(JobResult&& result, const Turn& turn) {
  Unlock(turn);
  job_.then(std::move(result), turn);
}

}  // namespace kindred
