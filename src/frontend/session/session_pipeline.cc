// What a session gives to its pipeline (pipeline/pipeline.h), and hears from it.
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "resp/reply_parser.h"
#include "script/declared_keys.h"
#include "script/eval_commands.h"
#include "session/follow_up.h"
#include "session/server.h"
#include "session/session.h"
#include "session/transaction.h"

namespace kindred {
namespace {

// A script whose text has not been seen yet does not.
bool KeepsToItsKeys(Server& server, const CommandRow& row, Args args) {
  if (!IsClientScript(row)) return false;
  const Scripts& scripts = server.shared().scripts();
  const auto script = row.name.starts_with("fcall")     ? scripts.libraries()->Find(args[1])
                      : row.name.starts_with("evalsha") ? scripts.Find(args[1])
                                                        : scripts.Find(Sha1Hex(args[1]));
  return script != nullptr && KeepsToDeclaredKeys(*script, server.commands());
}

}  // namespace

std::optional<PipelineOrder> Session::chosen_order() const {
  return order_.has_value() ? order_ : server_.pipeline_order();
}

// Each port keeps the order of the Redis that it imitates.
bool Session::has_strict_order() const {
  if (const auto order = chosen_order()) return *order == PipelineOrder::kStrict;
  return face() != Face::kCluster && !consistency_.IsRelaxed(node_.view().replicas());
}

Footprint Session::FootprintOf(const CommandRow& row, Args args) {
  Footprint footprint;
  const ClusterView& view = node_.view();
  footprint.Add(row, args, db_, view.topology(), view.is_alone());
  if (KeepsToItsKeys(server_, row, args)) {
    footprint.follows_messages = false;  // it publishes nothing
    if (footprint.keys.size() == 1) footprint.Confine();
  }
  if (has_strict_order()) footprint.MakeStrict();
  return footprint;
}

// Reads are tracked from when they begin to wait. An earlier write of this client may end that, and
// with NOLOOP it would not be told.
bool Session::MayWaitInPipeline(const CommandRow& row, const Footprint& footprint) const {
  const bool is_on_keys = row.kind != RowKind::kKeyspace || row.channel_use != 0;
  const bool may_read = (row.flags & kFlagWrite) == 0;
  return is_on_keys && (row.flags & kFlagBlocking) == 0 && footprint.bytes < Scheduler::kBytesMax &&
         !(may_read && tracking_.no_loop && tracks_reads());
}

bool Session::IsAwaited(Awaits what) const {
  if (what == Awaits::kNothing) return false;
  return what == Awaits::kEnds ? !pipeline_.empty() : pipeline_.has_waiting() || !execs_.empty();
}

bool Session::HasToWait(Awaits what) {
  if (!IsAwaited(what)) return false;
  awaits_ = what;
  stalled_ = true;
  return true;
}

// The command that has begun is answered later, by OnAnswered.
void Session::Pend(uint64_t id, const Admission::Ticket& ticket, uint64_t now_ms) {
  AnswerLater(id);
  if (admission_ != nullptr) admission_->Begin(id, ticket, now_ms);
}

// It is one compound request and perhaps messages, and nothing has to happen before the next
// command is read.
bool Session::MayOverlapExec() {
  const Transaction& transaction = *transaction_;
  if (!transaction.watches.empty() || server_.monitors().any() ||
      transaction.queued_bytes >= Scheduler::kBytesMax || (tracking_.no_loop && tracks_reads()))
    return false;
  const auto fits = [this](const Transaction::Queued& queued) {
    if (!queued.IsOnKeys()) return queued.command == nullptr && queued.row->channel_use != 0;
    return !server_.waiters().any() ||
           !FollowUp(server_, *queued.called, queued.args.args(), db_, false, last_waiter_, {})
                .runs_alone();
  };
  return std::ranges::all_of(transaction.queue, fits) &&
         std::ranges::any_of(transaction.queue, &Transaction::Queued::IsOnKeys) &&
         MayRunAllQueued();
}

uint64_t Session::AddCompound(Request compound, uint64_t now_ms) {
  const ClusterView& view = node_.view();
  Footprint footprint;
  for (const Request::Command& each : compound.commands)
    footprint.Add(*each.row, each.args, each.db, view.topology(), view.is_alone());
  if (has_strict_order()) footprint.MakeStrict();
  compound.caller = AsScriptCaller();
  return pipeline_.AddTransaction(compound, std::move(footprint), now_ms);
}

bool Session::StartWaiting(uint64_t durable, uint64_t now_ms) {
  pipeline_.OnDurable(durable);
  if (!pipeline_.may_start()) return false;
  timer_.BeginTurn();
  while (pipeline_.may_start() && !client_.is_held) pipeline_.Start(now_ms);
  NoteOutput();
  return true;
}

uint64_t Session::WaitsFor() const {
  const uint64_t replies = chain_.WaitsFor(), writes = pipeline_.WaitsFor();
  return replies != 0 && writes != 0 ? std::min(replies, writes) : replies + writes;
}

void Session::OnStarted(uint64_t id, uint64_t now_ms) {
  if (admission_ != nullptr) admission_->Restart(id, now_ms);
  if (transaction_->request == id) return;  // It has not waited for other commands.
  const uint64_t now_ns = timer_.Restart(id);
  if (const auto exec = execs_.find(id); exec != execs_.end()) exec->second->begun_ns = now_ns;
}

void Session::OnAnswered(uint64_t id, std::string_view reply, const Failure& failure,
                         uint64_t after, uint64_t now_ms) {
  if (admission_ != nullptr) admission_->End(id, now_ms);
  window_.OnReply(reply.size());
  if (const auto exec = execs_.extract(id)) {
    TakeStep(*exec.mapped(), reply, failure, after, now_ms);
    return AnswerSteps(*exec.mapped(), now_ms);
  }
  if (transaction_->request == id) {
    TakeStep(*transaction_, reply, failure, after, now_ms);
    return RunSteps(now_ms);
  }
  if (const auto follow_up = follow_ups_.extract(id)) {
    reply = follow_up.mapped()->OnReply(reply);
    follow_up.mapped()->Run(client_, now_ms);
  }
  timer_.OnReply(id, reply, after);
  AnsweredLater(id, reply, after, failure);
  if (waits_for_ == id) waits_for_ = 0;
}

}  // namespace kindred
