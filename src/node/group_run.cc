#include "node/group_run.h"

#include <deque>
#include <utility>

#include "base/check.h"
#include "node/locate.h"
#include "node/locked_run.h"
#include "node/node.h"
#include "node/optimistic_run.h"
#include "resp/errors.h"
#include "script/eval_commands.h"
#include "script/script_call.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint32_t kRunsMax = 64;  // a script that wants something else each time

}  // namespace

GroupRun::GroupRun(Node& node, Waits& waits, Router& router, Job job)
    : node_(node), waits_(waits), router_(router), job_(std::move(job)) {}

void GroupRun::Run(const Turn& turn) {
  const bool has_primary = !is_slow_ && node_.CommonVnode(job_.commands->keys).has_value();
  has_primary ? router_.Send(Attempt(), {}, turn) : RunHere(turn);
}

void GroupRun::RunHere(const Turn& turn) {
  if (turn.view->is_alone()) {
    std::make_shared<LockedRun>(node_, waits_, Attempt(), is_slow_)->Run(turn);
  } else {
    std::make_shared<OptimisticRun>(node_, waits_, router_, Attempt(), is_slow_)->Read(turn);
  }
}

Job GroupRun::Attempt() {
  return job_.Part(job_.commands,
                   [self = shared_from_this()](JobResult&& result, const Turn& then) {
                     self->OnRan(std::move(result), then);
                   });
}

void GroupRun::OnRan(JobResult&& result, const Turn& turn) {
  // What a slow script took is not counted.
  if (is_slow_) job_.deadline_ms = turn.now_ms + node_.shared().settings().request_timeout_ms;
  if (result.outcome == Outcome::kNotHere) return RunHere(turn);
  if (result.outcome != Outcome::kWants) return job_.then(std::move(result), turn);
  wants_ = {};
  const bool is_known = ScriptWants::Decode(result.reply, &wants_);
  CHECK(is_known);
  if (++runs_ > kRunsMax || wants_.command >= job_.commands->list.size()) {
    constexpr std::string_view kError =
        "ERR the script wants other keys each time that it runs; nothing was done";
    return job_.then(job_.Error(Outcome::kRefused, kError), turn);
  }
  is_slow_ = is_slow_ || wants_.time;
  open_ = wants_.questions.size();
  answers_.assign(open_, {});
  open_ == 0 ? RunWider(turn) : AskKeyspace(turn);
}

void GroupRun::AskKeyspace(const Turn& turn) {
  // The last answer may come at once, and new wants with it.
  const auto questions = wants_.questions;
  for (size_t i = 0; i < questions.size(); ++i) {
    const std::vector<std::string_view> args(questions[i].args.begin(), questions[i].args.end());
    const Request request{.row = node_.shared().commands().FindFor(args),
                          .args = args,
                          .db = questions[i].db,
                          .consistency = &job_.consistency,
                          .deadline_ms = job_.deadline_ms};
    const auto hear = [self = shared_from_this(), i](std::string reply, const Turn& then) {
      self->answers_[i] = std::move(reply);
      if (--self->open_ == 0) self->RunWider(then);
    };
    node_.AskKeyspace(request, hear, turn);
  }
}

void GroupRun::RunWider(const Turn& turn) {
  const Commands& before = *job_.commands;
  std::vector<GroupRequest::Command> commands;
  for (const Commands::Command& command : before.list) {
    commands.push_back({command.row, command.args.args(), command.db});
  }
  ScriptCall call;
  const bool is_call = ReadScriptCall(commands[wants_.command].args, &call);
  CHECK(is_call);
  for (const ScriptWants::Key& key : wants_.keys) call.keys.push_back({key.name, key.db});
  std::deque<std::string> questions;
  for (size_t i = 0; i < answers_.size(); ++i) {
    call.answers.push_back(
        {questions.emplace_back(QuestionText(wants_.questions[i])), answers_[i]});
  }
  Scripts& scripts = node_.shared().scripts();
  const std::shared_ptr<const Script> script =
      call.is_function ? scripts.libraries()->Find(call.sha) : scripts.Find(call.sha);
  if (wants_.source && (script == nullptr || call.is_function)) {
    // It has been removed, or the other node has not heard of it yet.
    const std::string_view error = script != nullptr  ? kFunctionNotYet
                                   : call.is_function ? kNoFunction
                                                      : kNoScript;
    return job_.then(job_.Error(Outcome::kRefused, error), turn);
  }
  if (wants_.source) call.source = script->source;
  const ScriptWords words(call);
  commands[wants_.command].args = words.args();
  std::vector<GroupRequest::Watch> watches;
  for (const Commands::Watch& watch : before.watches) {
    const auto key = SplitRecordKey(before.keys[watch.key]);
    watches.push_back({key->key, key->db, watch.seen, watch.existed});
  }
  job_.commands =
      LocateCommands(node_.topology(), commands, watches, before.multi, before.protocol);
  Run(turn);
}

}  // namespace kindred
