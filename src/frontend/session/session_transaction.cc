// How a session queues commands, and runs the steps of WATCH and EXEC (session/transaction.h). The
// commands on keys go through its pipeline. Unless that is the only step, nothing else of the
// connection runs meanwhile.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "clients/session_errors.h"
#include "resp/errors.h"
#include "session/server.h"
#include "session/session.h"
#include "session/transaction.h"

namespace kindred {

Session::Ran Session::Queue(const CommandRow& called, const CommandRow& row,
                            const SessionCommand* command, Args args) {
  Transaction& transaction = *transaction_;
  client_.command.store(&called, std::memory_order_relaxed);
  if (!transaction.failed) {  // Otherwise it will never run.
    size_t bytes = 0;
    constexpr size_t kEmptyArgumentBytes = 16;  // It takes memory, too.
    for (std::string_view arg : args) bytes += arg.empty() ? kEmptyArgumentBytes : arg.size();
    const uint64_t bytes_max =
        client_.is_internal ? kQueuedBytesMax
                            : std::min<uint64_t>(kQueuedBytesMax, server_.query_buffer_bytes_max());
    if (transaction.queue.size() >= kQueuedCommandsMax ||
        transaction.queued_bytes + bytes > bytes_max) {
      return Reject(called, args, kTransactionTooLarge);
    }
    transaction.queued_bytes += bytes;
    const uint8_t db = NextDb();
    Transaction::Queued& queued = transaction.queue.emplace_back();
    queued.db = db;
    queued.called = &called;
    queued.row = &row;
    queued.command = command;
    queued.args = OwnedArgs(args);
    NoteTransaction();
  }
  ReplyWriter(chain_.Open(), protocol_).Simple("QUEUED");
  chain_.Written();
  return Ran::kYes;
}

uint8_t Session::NextDb() const {
  if (!transaction_->open || transaction_->queue.empty()) return db_;
  const Transaction::Queued& last = transaction_->queue.back();
  return last.DbAfter(last.db, face() == Face::kPlain);
}

// On the cluster face what is to be one must have keys of one slot: a queued command, and a WATCH.
bool Session::IsCrossSlot(const CommandRow& row, Args args) const {
  return client_.face == Face::kCluster && !InOneSlot(row, args, node_.view().topology());
}

void Session::OpenTransaction() {
  transaction_->open = true;
  NoteTransaction();
}

void Session::EndTransaction() {
  transaction_->Clear();
  client_.queued.store(-1, std::memory_order_relaxed);
  client_.queued_bytes.store(0, std::memory_order_relaxed);
  client_.is_watching.store(false, std::memory_order_relaxed);
  client_.transaction_bytes.store(0, std::memory_order_relaxed);
}

// REQUIRES: one is open
void Session::NoteTransaction() {
  const auto queued = static_cast<int32_t>(transaction_->queue.size());
  client_.queued.store(queued, std::memory_order_relaxed);
  client_.queued_bytes.store(transaction_->queued_bytes, std::memory_order_relaxed);
  client_.transaction_bytes.store(transaction_->MemoryBytes(), std::memory_order_relaxed);
}

// WATCH or EXEC.
Session::Ran Session::BeginSteps(const CommandRow& row, Args args, uint64_t now_ms) {
  Transaction& transaction = *transaction_;
  if (row.name == "watch") {
    if (IsCrossSlot(row, args)) return Reject(row, args, kCrossSlot);
    steps_ticket_ = TicketOf(row, args);
    if (!Admit(steps_ticket_, now_ms)) return Ran::kWaits;
    if (!Watch(row, args, now_ms)) return Ran::kYes;
    BeginCommand(row, args);
  } else {
    if (!transaction.open) return Fail(row, args, kExecWithoutMulti);
    for (const Transaction::Queued& queued : transaction.queue) {
      if (IsPaused(*queued.called, queued.args.args(), now_ms)) return Ran::kWaits;
    }
    for (const Transaction::Queued& queued : transaction.queue) {
      const auto ran = HoldBackWrite(*queued.called, queued.args.args(), row, args, now_ms);
      if (ran.has_value()) return *ran;
    }
    const bool is_cross_slot =
        face() == Face::kCluster && !transaction.IsOfOneSlot(node_.view().topology());
    if (transaction.failed || is_cross_slot) {
      const std::string_view error = is_cross_slot ? kCrossSlot : kExecAbort;
      EndTransaction();
      return Fail(row, args, error);
    }
    transaction.overlaps = MayOverlapExec();
    if (!transaction.overlaps && HasToWait(Awaits::kEnds)) return Ran::kWaits;
    steps_ticket_ = pipeline_.empty() ? TicketOfExec() : AsWaiting(TicketOfExec());
    if (!Admit(steps_ticket_, now_ms)) return Ran::kWaits;
    BeginUntold(row, args);
    transaction.is_exec = true;
    transaction.word = args[0];
    CheckCompounds(now_ms);
    transaction.PlanCompounds(db_, face() == Face::kPlain);
    PlanFollowUpsOfExec();
    if (transaction.outcome.empty() && transaction.WasAbsentKeyWritten(now_ms))
      ReplyWriter(&transaction.outcome, protocol_).NilArray();
  }
  transaction.running = true;
  transaction.open = false;
  transaction.done = 0;
  RunSteps(now_ms);
  // Without peers it most often ends at once, and waiting for others would gain nothing.
  const bool starts = !transaction.overlaps || !input_follows_ || node_.is_alone();
  if (transaction.overlaps && transaction.running) {
    const uint64_t id = transaction.request;
    execs_[id] = std::exchange(transaction_, std::make_unique<Transaction>());
    EndTransaction();
    cached_commands_ = 0;
  }
  while (starts && pipeline_.may_start() && !client_.is_held) pipeline_.Start(now_ms);
  return Ran::kYes;
}

// False: it was refused.
bool Session::Watch(const CommandRow& row, Args args, uint64_t now_ms) {
  Transaction& transaction = *transaction_;
  if (transaction.open) {
    // An error, but none that ends the transaction.
    Fail(row, args, kWatchInsideMulti);
    return false;
  }
  const size_t from = transaction.watches.size();
  if (from + args.size() - 1 > kWatchedKeysMax) {
    Refuse(kTransactionTooLarge);
    return false;
  }
  const uint8_t stored = node_.view().topology().databases().Stored(db_);
  for (std::string_view key : args.subspan(1)) {
    if (!transaction.NoteWatched(key, db_)) continue;
    auto absence =
        std::make_shared<AbsenceWatch>(server_.shared(), node_.view(), key, stored, now_ms);
    transaction.watches.push_back({std::string(key), db_, std::move(absence), {}, stored});
  }
  transaction.is_exec = false;
  transaction.PlanWatch(from, node_.view());
  client_.is_watching.store(true, std::memory_order_relaxed);
  client_.transaction_bytes.store(transaction.MemoryBytes(), std::memory_order_relaxed);
  return true;
}

void Session::RunSteps(uint64_t now_ms) {
  Transaction& transaction = *transaction_;
  while (transaction.done < transaction.steps.size() && transaction.outcome.empty()) {
    const Transaction::Step& step = transaction.steps[transaction.done];
    const bool is_one = step.what == Transaction::Step::What::kSession ||
                        step.what == Transaction::Step::What::kCommand;
    if (is_one) LogDenials(now_ms);  // The watches have been looked at, and held.
    if (is_one && IsDeniedAtExec(user_, step.index, db_, now_ms)) {
      member_answers_.reset();
      audited_.erase(kAuditedNow);  // It was begun if the members have been asked.
      ++transaction.done;
      continue;
    }
    // A SELECT that was denied has not changed it.
    if (is_one) transaction.queue[step.index].db = db_;
    if (is_one)
      BeginAudit(*transaction.queue[step.index].called, transaction.queue[step.index].args.args());
    transaction.begun_ns = server_.host().SteadyNs();
    if (step.what == Transaction::Step::What::kSession) {
      const Transaction::Queued& queued = transaction.queue[step.index];
      if (AsksMembers(*queued.command, queued.args.args(), now_ms))
        return AwaitStep(question_request_, now_ms);
      RunSessionStep(step.index, now_ms);
      member_answers_.reset();
      if (at_node_ == nullptr) continue;
    }
    std::string reply;
    const Submitted submitted = at_node_ != nullptr
                                    ? std::exchange(at_node_, nullptr)(&reply, now_ms)
                                    : SubmitStep(&reply, now_ms);
    if (submitted.done) {
      CountLookups(submitted.lookups);
      TakeStep(transaction, reply, submitted.failure, submitted.after, now_ms);
      continue;
    }
    if (step.what != Transaction::Step::What::kCompound) new_requests_.push_back(submitted.id);
    return AwaitStep(submitted.id, now_ms);
  }
  if (transaction.outcome.empty()) LogDenials(now_ms);
  EndSteps(now_ms);
}

void Session::AwaitStep(uint64_t request, uint64_t now_ms) {
  transaction_->request = request;
  if (admission_ != nullptr) admission_->Begin(request, steps_ticket_, now_ms);
  if (transaction_->first_request != 0) return;
  transaction_->first_request = request;
  timer_.Pending(request);
  chain_.Open();
  chain_.Pending(request);
}

void Session::RunSessionStep(size_t index, uint64_t now_ms) {
  Transaction& transaction = *transaction_;
  Transaction::Queued& queued = transaction.queue[index];
  ReplyWriter reply(&queued.reply, protocol_, StepReplyBytesMax());
  reply_after_ = 0;
  if (IsDisabled(*queued.command)) {
    reply.Error(kClusterDisabled);
  } else {
    queued.command->run(*this, queued.args.args(), reply, now_ms);
  }
  reply.Finish();
  transaction.reply_bytes += queued.reply.size();
  queued.db = db_;       // that it has chosen, if it is a SELECT
  sleeps_until_ms_ = 0;  // DEBUG SLEEP does not hold up a transaction
  if (std::exchange(reply_when_heard_, false)) node_.announcer().Tell(&node_.outbox());
  if (at_node_ != nullptr) return;  // The step goes on at the node.
  // EXEC has an element for each command, also for DEBUG SLEEP and CLIENT REPLY OFF.
  if (queued.reply.empty()) reply.Simple("OK");
  transaction.after = std::max(transaction.after, reply_after_);
  transaction.failure = {};
  CountStep(transaction, reply_after_);
  ++transaction.done;
}

Submitted Session::SubmitStep(std::string* reply, uint64_t now_ms) {
  Transaction& transaction = *transaction_;
  const Transaction::Step& step = transaction.steps[transaction.done];
  const bool is_one = step.what == Transaction::Step::What::kCommand;
  const Transaction::Queued* const queued = is_one ? &transaction.queue[step.index] : nullptr;
  Request request = is_one ? RequestOf(*queued->row, queued->args.args(), consistency_, now_ms)
                           : RequestOf(*server_.commands().Find("exec"), {}, consistency_, now_ms);
  request.reply_bytes_max = StepReplyBytesMax();
  if (is_one) return node_.Submit(std::move(request), reply, now_ms);
  transaction.FillCompound(&request);
  if (transaction.is_exec) return {.id = AddCompound(std::move(request), now_ms)};
  return node_.SubmitCompound(std::move(request), reply, now_ms);
}

void Session::TakeStep(Transaction& transaction, std::string_view reply, const Failure& failure,
                       uint64_t after, uint64_t now_ms) {
  const Transaction::Step& step = transaction.steps[transaction.done];
  transaction.request = 0;
  transaction.failure = failure;
  transaction.reply_bytes += reply.size();
  transaction.after = std::max(transaction.after, after);
  if (step.what == Transaction::Step::What::kCommand ||
      step.what == Transaction::Step::What::kSession) {
    transaction.queue[step.index].reply = reply;
  } else {
    transaction.TakeCompoundReply(reply, server_.shared().clock().TimeMs(now_ms));
  }
  CountStep(transaction, after);
  ++transaction.done;
}

// The step at `done` has been answered, which may be told when `after` is durable: each command of
// the queue that ran in it counts like one that came by itself. Those of a compound begin and end
// together, so each of them took as long as all.
void Session::CountStep(Transaction& transaction, uint64_t after) {
  const Transaction::Step& step = transaction.steps[transaction.done];
  const CommandTimer::Span span{transaction.begun_ns, server_.host().SteadyNs()};
  const auto count = [&](const Transaction::Queued& queued) {
    CountCommand(*queued.called, queued.args.args(), queued.db);
    CountReply(queued.reply);
    timer_.Ran(*queued.called, queued.args.args(), span, queued.reply, after);
    if (transaction.failure.is_unknown()) statistics_.Add(Counter::kUnknownOutcomes);
  };
  switch (step.what) {
    case Transaction::Step::What::kRecords:
      return;
    case Transaction::Step::What::kCompound:
      if (!transaction.outcome.empty()) return;  // None of them ran.
      for (const Transaction::Queued* queued : transaction.CommandsOf(step)) count(*queued);
      return;
    case Transaction::Step::What::kCommand:
    case Transaction::Step::What::kSession:
      EndAudit(kAuditedNow, transaction.queue[step.index].reply);
      return count(transaction.queue[step.index]);
  }
}

void Session::EndSteps(uint64_t now_ms) {
  Transaction& transaction = *transaction_;
  AnswerSteps(transaction, now_ms);
  if (transaction.is_exec) cached_commands_ = 0;
  // Of a WATCH that failed nothing is known, so nothing is watched.
  if (transaction.is_exec || !transaction.outcome.empty()) {
    EndTransaction();
  } else {
    transaction.ClearButWatches();
  }
}

void Session::AnswerSteps(const Transaction& transaction, uint64_t now_ms) {
  const std::string reply = transaction.Reply(protocol_);
  const Failure failure = transaction.outcome.empty() ? Failure() : transaction.failure;
  const uint64_t first = transaction.first_request, after = transaction.after;
  if (transaction.is_exec) TellExec(transaction, now_ms);
  if (first == 0) {
    chain_.Open()->append(reply);
    return Answered(reply, after, failure);
  }
  timer_.OnReply(first, reply, after);
  AnsweredLater(first, reply, after, failure);
}

// EXEC has ended: MONITOR is told of the commands that ran, in the order of the queue, and then of
// EXEC. Those that were denied are errors, and no more.
void Session::TellExec(const Transaction& transaction, uint64_t now_ms) {
  if (transaction.outcome.empty()) {
    for (const Transaction::Queued& queued : transaction.queue) {
      if (queued.denied) {
        CountReply(queued.reply);
        AuditRefusal(*queued.called, queued.reply);
      } else {
        Tell(*queued.called, queued.args.args(), queued.db);
        if (queued.follow_up != nullptr) queued.follow_up->Run(client_, now_ms);
      }
    }
  }
  const std::string_view args[] = {transaction.word};
  Tell(*server_.commands().Find("exec"), args, db_);
}

}  // namespace kindred
