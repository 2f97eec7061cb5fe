#include "coordinator/computation.h"

#include <algorithm>
#include <utility>

#include "script/script_call.h"
#include "script/script_row.h"

namespace kindred {
namespace {

// The first call of a function among them, as its client has said it; empty: there is none.
std::vector<std::string> FcallOf(const Commands& commands) {
  for (const Commands::Command& command : commands.list) {
    ScriptCall call;
    const bool is_call = command.row == &ScriptRow() && ReadScriptCall(command.args.args(), &call);
    if (!is_call || !call.is_function) continue;
    std::vector<std::string> words = {call.read_only ? "fcall_ro" : "fcall", std::string(call.sha),
                                      std::to_string(call.declared)};
    for (size_t i = 0; i < call.declared; ++i) words.emplace_back(call.keys[i].name);
    words.insert(words.end(), call.arguments.begin(), call.arguments.end());
    return words;
  }
  return {};
}

}  // namespace

Computation::Computation(const CoordinatorParts& parts, std::shared_ptr<const Commands> commands,
                         ScriptQueries* queries, const Turn& turn)
    : parts_(parts),
      commands_(std::move(commands)),
      view_(parts.cluster.view()),
      call_(parts.calls.Make(0, &lookups_, turn)) {
  script_.scripts = &parts.scripts;
  script_.queries = queries;
  call_.topology = &view_->topology();
  call_.script = &script_;
  call_.events = parts.events.ListenTo(&events_);
}

void Computation::Run(const CachedRecords& entries) {
  Drafts drafts;
  for (const CachedRecord* entry : entries) drafts.emplace_back(entry->record, call_.now_ms);
  RunOn(drafts);
}

void Computation::Run(const std::vector<Record>& records) {
  Drafts drafts;
  for (const Record& record : records) drafts.emplace_back(record, call_.now_ms);
  RunOn(drafts);
}

void Computation::RunBeside(std::vector<Record> records, Waits& waits, Waits::Then then,
                            const Turn& turn) {
  running_ = parts_.slow_scripts.Begin(turn.now_ms, !commands_->keys.empty(), FcallOf(*commands_));
  script_.stop = &running_->stop;
  auto run = [self = shared_from_this(), records = std::move(records)] { self->Run(records); };
  auto end = [self = shared_from_this(), then = std::move(then)](const Turn& later) {
    self->script_.stop = nullptr;
    self->running_.reset();
    then(later);
  };
  waits.UntilComputed(std::move(run), std::move(end), turn);
}

void Computation::RunOn(Drafts& drafts) {
  const bool counts = RunCommands(*commands_, drafts, call_, false, &reply_);
  was_killed_ = running_ != nullptr && running_->stop.load(std::memory_order_relaxed);
  if (was_killed_ && (!counts || script_.queries != nullptr)) {
    // The reply may rest on guesses, or on listings that the kill has cut short.
    script_.wants = {};
    script_.messages.clear();
    reply_ = ErrorReply(kScriptKilled, commands_->protocol);
  }
  if (was_killed_) events_.clear();
  if (was_killed_ || !counts) return;
  for (Draft& draft : drafts) changes_.push_back(draft.TakeChange());
}

bool Computation::writes() const {
  return std::ranges::any_of(
      changes_, [](const Change& change) { return change.what != Change::What::kNone; });
}

JobResult Computation::End(uint64_t after, uint32_t loop, const Turn& turn) {
  parts_.events.OnScriptEnded(script_, loop, turn.out);
  return {Outcome::kDone, after, std::move(reply_), lookups_};
}

}  // namespace kindred
