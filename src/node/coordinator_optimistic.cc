// Commands that no primary can run as one: their keys are of several vnodes, or there are none, or
// a script among them takes too long for a loop. All keys are read, the commands run here, and what
// they want is written if what was read is still so (coordinator_parts.cc); else all begins anew. A
// node that is alone does it with locks (coordinator_alone.cc).
#include <algorithm>
#include <utility>

#include "channels/change_feed.h"
#include "node/error_reply.h"
#include "node/internal_commands.h"
#include "node/node.h"
#include "node/pending.h"
#include "resp/errors.h"
#include "store/keys.h"

namespace kindred {

void Coordinator::BeginOptimistic(Pending& whole, const Turn& turn) {
  if (whole.optimistic == nullptr) whole.optimistic = std::make_shared<Optimistic>();
  if (turn.view->is_alone()) return RunAlone(whole.id, turn);
  ReadAll(whole, turn);
}

// A key that a transaction has, this one waits for here, while it has none itself.
void Coordinator::ReadAll(Pending& whole, const Turn& turn) {
  Optimistic& run = *whole.optimistic;
  const std::shared_ptr<const Commands> commands = whole.commands;
  whole.state = Pending::State::kJoining;
  run.step = Optimistic::Step::kReads;
  run.seen.assign(commands->keys.size(), {});
  run.open = run.seen.size();
  if (run.open == 0) return RunOptimistic(whole, turn);
  std::vector<uint64_t> parts;
  for (size_t i = 0; i < run.seen.size(); ++i) {
    const auto key = SplitRecordKey(commands->keys[i]);
    const std::string_view args[] = {RecordRow().name, key->key};
    const GroupRequest::Command read{&RecordRow(), args, key->db};
    Pending& part = NewPart(whole, i);
    part.commands = MakeCommands({&read, 1}, {}, false, whole.protocol);
    part.to_primary = true;
    parts.push_back(part.id);
  }
  for (uint64_t part : parts) {
    if (pending_.contains(part)) Begin(part, turn);
  }
}

void Coordinator::OnOptimisticPart(Pending& whole, const Pending& part, Outcome outcome,
                                   uint64_t after, std::string bytes, const Turn& turn) {
  Optimistic& run = *whole.optimistic;
  run.after = std::max(run.after, after);
  const std::string& decision = part.commands->decision;
  if (!decision.empty() && decision != run.decision) return;  // it is of an earlier try
  switch (run.step) {
    case Optimistic::Step::kReads:
      break;
    case Optimistic::Step::kHolds:
      return OnHeld(whole, part, outcome, std::move(bytes), turn);
    case Optimistic::Step::kKeeps:
      return OnKept(whole, outcome, std::move(bytes), turn);
    case Optimistic::Step::kDecides:
      return OnDecided(whole, outcome, std::move(bytes), turn);
  }
  if (outcome != Outcome::kDone || !RecordOfReply(bytes, &run.seen[part.index])) {
    return Finish(whole.id, Outcome::kRefused, 0, std::move(bytes), turn);
  }
  if (--run.open > 0) return;
  // Who finds again and again that others have changed the keys has them held for it.
  if (run.tries < Optimistic::kHoldsAfter) return RunOptimistic(whole, turn);
  if (run.decision.empty()) PlanParts(*whole.commands, run, turn);
  run.step = Optimistic::Step::kHolds;
  AskParts(whole, turn);
}

void Coordinator::RefuseRestless(Pending& whole, const Turn& turn) {
  constexpr std::string_view kError = "TRYAGAIN the keys change all the time; nothing was done";
  Finish(whole.id, Outcome::kRefused, 0, ErrorReply(kError, whole.protocol), turn);
}

void Coordinator::BeginAgain(Pending& whole, const Turn& turn) {
  const bool may = ++whole.optimistic->tries < Optimistic::kTriesMax;
  may ? ReadAll(whole, turn) : RefuseRestless(whole, turn);
}

// On a thread of its own if it takes long; until OnComputed that thread alone has `optimistic`.
void Coordinator::RunOptimistic(Pending& whole, const Turn& turn) {
  const std::shared_ptr<Optimistic> run = whole.optimistic;
  whole.state = Pending::State::kJoining;
  // Each key was read by itself: it is as if all had been read at one moment if all are the same
  // when they are read once more. For that the commands need not run again.
  if (!run->seen.empty() && run->seen == run->seen_before) {
    LetGo(*run, turn);
    return EndDone(whole, turn);
  }
  Prepare(*run, turn);
  if (!whole.slow) {
    run->Compute(*whole.commands);
    return OnComputed(whole.id, turn);
  }
  run->running = shared_.slow_scripts().Begin(turn.now_ms);
  run->script.stop = run->running.get();
  turn.out->tasks.push_back(
      {whole.id, [run, commands = whole.commands] { run->Compute(*commands); }});
}

void Coordinator::Prepare(Optimistic& run, const Turn& turn) {
  run.view = shared_.view();
  run.call = CallOf(0, &run.lookups, turn);
  run.call.topology = &run.view->topology();
  run.call.script = &run.script;
  run.call.events = shared_.ListenTo(&run.events);
  run.script = {};
  run.script.scripts = &shared_.scripts();
}

void Coordinator::Optimistic::Compute(const Commands& commands) {
  Drafts drafts;
  for (const Record& record : seen) drafts.emplace_back(record, call.now_ms);
  Compute(commands, drafts);
}

void Coordinator::Optimistic::Compute(const Commands& commands, Drafts& drafts) {
  changes.clear();
  reply.clear();
  lookups = {};
  events.clear();
  if (!RunCommands(commands, drafts, call, false, &reply)) return;
  const bool killed = script.stop != nullptr && script.stop->load(std::memory_order_relaxed);
  if (killed) return;  // nobody has seen anything of it, and nobody will
  for (Draft& draft : drafts) changes.push_back(draft.TakeChange());
}

void Coordinator::OnComputed(uint64_t id, const Turn& turn) {
  const auto found = pending_.find(id);
  if (found == pending_.end() || found->second->optimistic == nullptr) return;
  Pending& whole = *found->second;
  Optimistic& run = *whole.optimistic;
  whole.lookups = run.lookups;
  if (run.running != nullptr) {
    run.running.reset();
    // What it took is not counted: others are asked only now.
    whole.deadline_ms = turn.now_ms + shared_.settings().request_timeout_ms;
  }
  if (!run.script.wants.empty()) {
    LetGo(run, turn);
    return RunWider(id, run.script.wants, turn);
  }
  if (turn.view->is_alone()) {
    run.computed = true;
    return RunAlone(id, turn);
  }
  const bool writes = std::ranges::any_of(
      run.changes, [](const Change& change) { return change.what != Change::What::kNone; });
  if (!writes) {
    const bool is_killed = run.changes.empty();
    if (is_killed || run.seen.size() < 2 || !shared_.settings().rules.look_twice) {
      LetGo(run, turn);
      return EndDone(whole, turn);
    }
    run.seen_before = run.seen;
    return run.decision.empty() ? BeginAgain(whole, turn) : AskParts(whole, turn);
  }
  run.seen_before.clear();
  if (run.decision.empty()) PlanParts(*whole.commands, run, turn);
  run.step = Optimistic::Step::kKeeps;
  AskParts(whole, turn);
}

void Coordinator::EndDone(Pending& whole, const Turn& turn) {
  Optimistic& run = *whole.optimistic;
  shared_.OnScriptEnded(run.script, loop_, turn.out);
  TellNotifications(shared_.channels(), run.events, turn.view->topology().databases(), loop_,
                    turn.out);
  Finish(whole.id, Outcome::kDone, run.after, std::move(run.reply), turn);
}

}  // namespace kindred
