// What a session gives to its pipeline (pipeline/pipeline.h), and hears from it.
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "resp/reply_parser.h"
#include "script/declared_keys.h"
#include "session/follow_up.h"
#include "session/server.h"
#include "session/session.h"
#include "session/transaction.h"

namespace kindred {
namespace {

// A script whose text has not been seen yet is not.
bool IsConfinedScript(Server& server, const CommandRow& row, Args args) {
  if (!IsClientScript(row) || KeysOf(row, args).count != 1) return false;
  const Scripts& scripts = server.shared().scripts();
  const auto script = row.name.starts_with("fcall")     ? scripts.libraries()->Find(args[1])
                      : row.name.starts_with("evalsha") ? scripts.Find(args[1])
                                                        : scripts.Find(Sha1Hex(args[1]));
  return script != nullptr && KeepsToDeclaredKeys(*script, server.commands());
}

}  // namespace

bool Session::has_strict_order() const {
  return order_.has_value() ? *order_ == PipelineOrder::kStrict : server_.has_strict_order();
}

Footprint Session::FootprintOf(const CommandRow& row, Args args) {
  Footprint footprint;
  const ClusterView& view = node_.view();
  footprint.Add(row, args, db_, view.topology(), view.is_alone());
  if (IsConfinedScript(server_, row, args)) footprint.Confine();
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
  timer_.Pending(id);
  chain_.Pending(id);
  if (admission_ != nullptr) admission_->Begin(id, ticket, now_ms);
}

// It is one compound request and perhaps messages, and nothing has to happen before the next
// command is read.
bool Session::MayExecInPipeline() {
  const Transaction& transaction = *transaction_;
  if (!transaction.watches.empty() || server_.monitors().any() ||
      transaction.queued_bytes >= Scheduler::kBytesMax || (tracking_.no_loop && tracks_reads()))
    return false;
  const auto fits = [this](const Transaction::Queued& queued) {
    if (!queued.InCompound()) return queued.command == nullptr && queued.row->channel_use != 0;
    return !server_.waiters().any() ||
           !FollowUp(server_, *queued.called, queued.args.args(), db_, false, last_waiter_)
                .runs_alone();
  };
  return std::ranges::all_of(transaction.queue, fits) &&
         std::ranges::any_of(transaction.queue, &Transaction::Queued::InCompound) &&
         MayRunAllQueued();
}

void Session::ExecInPipeline(const CommandRow& row, Args args, uint64_t now_ms) {
  std::unique_ptr<Transaction> transaction =
      std::exchange(transaction_, std::make_unique<Transaction>());
  const ClusterView& view = node_.view();
  Footprint footprint;
  std::vector<Request::Command> commands;
  for (const Transaction::Queued& queued : transaction->queue) {
    commands.push_back({queued.row, queued.args.args(), queued.db});
    footprint.Add(*queued.row, queued.args.args(), queued.db, view.topology(), view.is_alone());
  }
  if (has_strict_order()) footprint.MakeStrict();
  Request request = RequestOf(row, args, consistency_, now_ms);
  request.caller = AsScriptCaller();
  request.traced = transaction->traced;
  const uint64_t id = pipeline_.AddWaiting(request, commands, std::move(footprint), now_ms);
  execs_[id] = std::move(transaction);
  Pend(id, steps_ticket_, now_ms);
  EndTransaction();
  cached_commands_ = 0;
  // Without peers it most often ends at once, and waiting for others would gain nothing.
  if (!input_follows_ || node_.is_alone()) pipeline_.Start(now_ms);
}

// Returns the reply for the client.
std::string Session::EndExec(Transaction& transaction, std::string_view reply, uint64_t after) {
  if (reply.starts_with('-')) return std::string(reply);
  const std::vector<std::string_view> elements = ReplyElements(reply);
  const CommandTimer::Span span{transaction.begun_ns, server_.host().SteadyNs()};
  for (size_t i = 0; i < transaction.queue.size(); ++i) {
    Transaction::Queued& queued = transaction.queue[i];
    queued.reply =
        queued.follow_up != nullptr ? queued.follow_up->OnReply(elements.at(i)) : elements.at(i);
    CountQueued(*queued.called, queued.args.args(), queued.db, queued.reply, span, after);
    if (queued.follow_up != nullptr) queued.follow_up->Run(client_);
  }
  return transaction.Reply(protocol_);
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
  const uint64_t now_ns = timer_.Restart(id);
  if (const auto exec = execs_.find(id); exec != execs_.end()) exec->second->begun_ns = now_ns;
}

void Session::OnAnswered(uint64_t id, std::string_view reply, const Failure& failure,
                         uint64_t after, uint64_t now_ms) {
  if (admission_ != nullptr) admission_->End(id, now_ms);
  std::string of_exec;
  if (const auto exec = execs_.extract(id)) {
    of_exec = EndExec(*exec.mapped(), reply, after);
    reply = of_exec;
  } else if (const auto follow_up = follow_ups_.extract(id)) {
    reply = follow_up.mapped()->OnReply(reply);
    follow_up.mapped()->Run(client_);
  }
  timer_.OnReply(id, reply, after);
  window_.OnReply(reply.size());
  AnsweredLater(id, reply, after, failure);
  if (waits_for_ == id) waits_for_ = 0;
}

}  // namespace kindred
