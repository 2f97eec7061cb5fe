#include "coordinator/group_run.h"

#include <deque>
#include <utility>

#include "coordinator/key_discovery.h"
#include "coordinator/locked_run.h"
#include "coordinator/optimistic_run.h"
#include "coordinator/query_run.h"
#include "request/locate.h"
#include "resp/errors.h"
#include "script/script_call.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint32_t kRunsMax = 64;  // a script that wants something else each time
// After so many runs, or with so many keys, dry runs find the rest.
constexpr uint32_t kDiscoverAfterRuns = 5;
constexpr size_t kDiscoverAboveKeys = 1000;
// In a cluster a script that has found more keys runs on a worker, and writes them in parts.
constexpr size_t kFoundKeysOnLoopMax = 2000;

size_t KeyBytesOf(const Commands& commands) {
  size_t bytes = 0;
  for (const std::string& key : commands.keys) bytes += key.size();
  return bytes;
}

}  // namespace

GroupRun::GroupRun(const CoordinatorParts& parts, Job job) : parts_(parts), job_(std::move(job)) {}

void GroupRun::Run(const Turn& turn) {
  const bool has_primary =
      !is_slow_ && queries_ == nullptr && turn.view->CommonVnode(job_.commands->keys).has_value();
  has_primary ? parts_.router.Send(Attempt(), {}, turn) : RunHere(turn);
}

void GroupRun::RunHere(const Turn& turn) {
  const Computation::Terms terms{is_slow_, queries_};
  if (turn.view->is_alone()) {
    std::make_shared<LockedRun>(parts_, Attempt(), terms)->Run(turn);
  } else {
    std::make_shared<OptimisticRun>(parts_, Attempt(), terms)->Read(turn);
  }
}

Job GroupRun::Attempt() {
  return job_.Part(job_.commands,
                   [self = shared_from_this()](JobResult&& result, const Turn& then) {
                     self->OnRan(std::move(result), then);
                   });
}

void GroupRun::OnRan(JobResult&& result, const Turn& turn) {
  if (is_slow_) RenewDeadline(turn);
  if (result.outcome == Outcome::kNotHere) return RunHere(turn);
  if (result.outcome != Outcome::kWants) return job_.then(std::move(result), turn);
  ScriptWants wants;
  if (++runs_ > kRunsMax || !ScriptWants::Decode(result.reply, &wants)) {
    return Refuse("ERR the script wants other keys each time that it runs; nothing was done", turn);
  }
  is_slow_ = is_slow_ || wants.time;
  if (const std::string_view error = Widen({&wants, 1}, turn); !error.empty())
    return Refuse(error, turn);
  const bool discovers =
      (wants.queries || !wants.keys.empty()) &&
      (runs_ >= kDiscoverAfterRuns || job_.commands->keys.size() > kDiscoverAboveKeys);
  if (!wants.queries) return discovers ? Discover(turn) : Run(turn);
  if (queries_ == nullptr) queries_ = NewQueries();
  const auto go_on = [self = shared_from_this(), discovers](std::string_view error,
                                                            const Turn& then) {
    if (!error.empty()) return self->Refuse(error, then);
    self->RenewDeadline(then);
    discovers ? self->Discover(then) : self->Run(then);
  };
  std::make_shared<QueryRun>(parts_, job_, queries_, go_on)->Run(turn);
}

std::shared_ptr<ScriptQueries> GroupRun::NewQueries() const {
  auto queries = std::make_shared<ScriptQueries>();
  queries->cluster_face = job_.caller != nullptr && job_.caller->cluster_face;
  return queries;
}

// If an earlier discovery has missed keys, the own copy may be behind.
void GroupRun::Discover(const Turn& turn) {
  const bool checks_own = std::exchange(has_discovered_, true) && !turn.view->is_alone();
  const std::shared_ptr<ScriptQueries> queries = queries_ != nullptr ? queries_ : NewQueries();
  const auto go_on = [self = shared_from_this(), queries](std::string_view error,
                                                          const std::vector<ScriptWants>& wants,
                                                          const Turn& then) {
    if (error.empty()) error = self->Widen(wants, then);
    if (!error.empty()) return self->Refuse(error, then);
    if (queries->size() > 0) self->queries_ = queries;
    const bool is_large = self->job_.commands->keys.size() > kFoundKeysOnLoopMax;
    if (is_large && !then.view->is_alone()) self->is_slow_ = true;
    self->RenewDeadline(then);
    self->Run(then);
  };
  std::make_shared<KeyDiscovery>(parts_, job_, queries, checks_own, go_on)->Run(turn);
}

std::string_view GroupRun::Widen(std::span<const ScriptWants> all, const Turn& turn) {
  const Commands& before = *job_.commands;
  std::vector<GroupRequest::Command> commands;
  for (const Commands::Command& command : before.list) {
    commands.push_back({command.row, command.args.args(), command.db});
  }
  Scripts& scripts = parts_.scripts;
  std::shared_ptr<const Script> script;  // only one of them wants its source
  std::deque<ScriptWords> words;
  for (const ScriptWants& wants : all) {
    ScriptCall call;
    if (wants.command >= commands.size() || !ReadScriptCall(commands[wants.command].args, &call)) {
      return "ERR a malformed call of a script";
    }
    for (const ScriptWants::Key& key : wants.keys) call.keys.push_back({key.name, key.db});
    if (wants.source) {
      // It has been removed, or the other node has not heard of it yet.
      script = call.is_function ? scripts.libraries()->Find(call.sha) : scripts.Find(call.sha);
      if (call.is_function) return script == nullptr ? kNoFunction : kFunctionNotYet;
      if (script == nullptr) return kNoScript;
      call.source = script->source;
    }
    commands[wants.command].args = words.emplace_back(call).args();
  }
  std::vector<GroupRequest::Watch> watches;
  for (const Commands::Watch& watch : before.watches) {
    const auto key = SplitRecordKey(before.keys[watch.key]);
    watches.push_back({key->key, key->db, watch.seen, watch.existed});
  }
  job_.commands = LocateCommands(turn.topology(), commands, watches, before.multi, before.protocol);
  const bool is_too_large = job_.commands->keys.size() > kScriptKeysMax ||
                            KeyBytesOf(*job_.commands) > kScriptKeyBytesMax;
  return is_too_large ? kScriptTooLarge : std::string_view();
}

// The time that a slow script, its queries or its dry runs took is not counted.
void GroupRun::RenewDeadline(const Turn& turn) {
  job_.deadline_ms = turn.now_ms + parts_.settings.request_timeout_ms;
}

void GroupRun::Refuse(std::string_view error, const Turn& turn) {
  job_.then(job_.Error(Outcome::kRefused, error), turn);
}

}  // namespace kindred
