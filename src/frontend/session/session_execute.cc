// How a session runs one command: here, at the node, or not at all.
#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "command/left_out.h"
#include "command/with.h"
#include "indexing/indexes.h"
#include "resp/errors.h"
#include "session/follow_up.h"
#include "session/server.h"
#include "session/session.h"
#include "session/transaction.h"

namespace kindred {
namespace {

// A large command has more time: its bytes go over links and to several disks.
constexpr size_t kBytesPerMillisecond = 4096;

// What HTTP says at once that is no command. A web page can have its visitor's browser send
// requests to ports of the local machine, with commands in their bodies.
bool IsOfHttp(std::string_view word) { return SameWord(word, "post") || SameWord(word, "host:"); }

// The Sentinel port serves no data. No other port knows SENTINEL: some clients take any server that
// answers it for a Sentinel.
bool ExistsOn(Face face, std::string_view command) {
  constexpr std::string_view kOfSentinels[] = {
      "sentinel", "auth", "client",    "hello",      "info",        "ping",
      "quit",     "role", "subscribe", "psubscribe", "unsubscribe", "punsubscribe"};
  const auto is_it = [command](std::string_view name) { return SameWord(command, name); };
  if (face != Face::kSentinel) return !is_it("sentinel");
  return IsOfHttp(command) || std::ranges::any_of(kOfSentinels, is_it);
}

// Whether a script does shows only when it runs: it waits for room, but is not refused here.
bool MayAddData(const CommandRow& row) {
  return (row.flags & kFlagDenyOom) != 0 ||
         (row.kind == RowKind::kScript && (row.flags & kFlagReadonly) == 0);
}

// A node in a minority does not hear of changes. A call with keys fails there for their replicas.
bool MayCallReplacedFunction(const CommandRow& row, Args args, const Consistency& consistency,
                             const ClusterView& view) {
  return row.kind == RowKind::kScript && row.name.starts_with("fcall") && args[2] == "0" &&
         !consistency.IsRelaxed(view.replicas()) &&
         !view.IsMajority([&](Peer peer) { return view.responds(peer); });
}

// So a program can still connect to each node in turn, and pause it.
bool PassesRelayedPause(Face face, const CommandRow& row) {
  return face == Face::kSentinel || row.name.starts_with("client|") || row.name == "auth" ||
         row.name == "hello" || row.name == "select";
}

// It has to wait until more has been evicted, expired or reaped.
bool IsThrottled(Shared& shared, const CommandRow& row) {
  if (shared.eviction().holds_writers() && (MayAddData(row) || MakesCollection(row))) return true;
  return MayAddData(row) && shared.eviction().room() == Eviction::Room::kScarce &&
         RoomNow(shared.eviction(), shared.stripes()) == Eviction::Room::kScarce;
}

// It has to wait until an indexer has caught up (indexing/back_pressure.h).
bool AwaitsIndexer(Node& node, const CommandRow& row, Args args, uint8_t db) {
  return node.shared().stripes().index_backlog().holds_writers &&
         node.shared().indexes().MayMarkKeys(row, args,
                                             node.view().topology().databases().Stored(db));
}

// Whether a key is to be in another database than that of the cluster face (COPY ... DB). What else
// is wrong is said first.
bool LeavesDatabaseZero(const CommandRow& row, Args args, Node& node) {
  if (row.db_of_key == nullptr || !InOneSlot(row, args, node.view().topology())) return false;
  std::string unused;
  ReplyWriter writer(&unused, 2);
  if (row.check != nullptr && !row.check(args, writer)) return false;
  const KeyRange keys = KeysOf(row, args);
  for (size_t i = 0; i < keys.count; ++i) {
    if (row.db_of_key(args, i, 0) != 0) return true;
  }
  return false;
}

}  // namespace

Session::Ran Session::Execute(Args args, const Consistency& consistency, bool within_with,
                              uint64_t now_ms) {
  awaits_roster_ = server_.shared().roster().doubt().IsInDoubt(now_ms);
  if (awaits_roster_) return Ran::kWaits;
  std::vector<std::string_view> own_args;  // with the command's own name, if it has another
  if (server_.renamed_commands().any() && !client_.is_internal) {
    const auto name = server_.renamed_commands().OwnNameOf(args[0]);
    if (!name) return Refuse(UnknownCommand(args));
    own_args.assign(args.begin(), args.end());
    own_args[0] = *name;
    args = own_args;
  }
  if (!ExistsOn(client_.face, args[0])) return Refuse(UnknownCommand(args));
  const CommandTable& commands = server_.commands();
  const CommandRow* row = commands.FindFor(args);
  if (row == nullptr) {
    if (IsOfHttp(args[0])) return HangUp();
    // A replica goes on with SYNC, also if an ACL has hidden its REPLCONF.
    if (SameWord(args[0], "psync")) sync_options_.is_replica = true;
    const CommandRow* container = commands.Find(args[0]);
    return Refuse(container == nullptr ? MissingCommandError(args)
                                       : UnknownSubcommand(args[1], container->name));
  }
  if (row->kind == RowKind::kSession) {
    if (within_with) return Refuse(kWithNeedsKeys);
    return ExecuteHere(*row, args, now_ms);
  }
  if (!row->ArityFits(args.size())) return Reject(*row, args, WrongArity(row->name));
  if (IsDenied(*row, args, now_ms) || IsOutOfContext(*row, args)) return Ran::kYes;
  if (const auto ran = HoldBack(*row, args, now_ms)) return *ran;
  if (client_.face == Face::kCluster && LeavesDatabaseZero(*row, args, node_)) {
    return Reject(*row, args, kCopyDbInCluster);
  }
  // What is guarded as one cannot keep both sides of a conflict.
  const bool has_context = within_with && consistency.context.has_value();
  const bool as_one = row->kind == RowKind::kManyKeys || row->kind == RowKind::kScript;
  if (has_context && as_one) return Refuse(kContextOfOneKey);
  const bool needs_order =
      row->kind == RowKind::kWrite && (row->flags & kFlagCollection) != 0 && row->blind == nullptr;
  if (has_context && needs_order) return Refuse(kContextOfCollection);
  if (cluster_client_ != nullptr && IsRedirected(*row, args, within_with, now_ms)) return Ran::kYes;
  if (MayCallReplacedFunction(*row, args, consistency, node_.view()))
    return Reject(*row, args, kFunctionsWithoutMajority);
  if (row->kind == RowKind::kScript && FetchesScripts(*row, args, now_ms)) return AwaitMembers();
  if (transaction_->open) {
    if (within_with) return Refuse(kWithInsideMulti);
    if (IsCrossSlot(*row, args)) return Reject(*row, args, kCrossSlot);
    return Queue(*row, *row, nullptr, args);
  }
  return Submit(*row, *row, args, consistency, now_ms);
}

Session::Ran Session::ExecuteHere(const CommandRow& row, Args args, uint64_t now_ms) {
  const SessionCommand* command = server_.SessionCommandOf(&row);
  CHECK(command != nullptr);
  if (command->has_subcommands && args.size() > 1) {
    const CommandRow* subcommand = server_.commands().FindSubcommand(row.name, args[1]);
    if (subcommand == nullptr) return Refuse(UnknownSubcommand(args[1], row.name));
    command = server_.SessionCommandOf(subcommand);
    CHECK(command != nullptr);
  }
  if (!command->row.ArityFits(args.size())) {
    return Reject(command->row, args, WrongArity(command->row.name));
  }
  if (IsDenied(command->row, args, now_ms) || IsOutOfContext(command->row, args)) return Ran::kYes;
  if (const auto ran = HoldBack(command->row, args, now_ms)) return *ran;
  if (&command->row == server_.with_row()) return ExecuteWith(args, now_ms);
  if (transaction_->open && (command->row.flags & kFlagNoMulti) != 0) {
    return Reject(command->row, args, kNotInTransaction);
  }
  if (row.name == "script" && FetchesScripts(command->row, args, now_ms)) return AwaitMembers();
  const CommandRow* at_node = RowAtNode(*command, args);
  if (transaction_->open && !command->not_queued) {
    return at_node != nullptr ? Queue(command->row, *at_node, nullptr, args)
                              : Queue(command->row, command->row, command, args);
  }
  if (IsDisabled(*command)) return Fail(command->row, args, kClusterDisabled);
  if (at_node != nullptr) return Submit(command->row, *at_node, args, consistency_, now_ms);
  if (IsPaused(command->row, args, now_ms)) return Ran::kWaits;
  if (!command->may_overtake && HasToWait(command->after_all ? Awaits::kEnds : Awaits::kStarts))
    return Ran::kWaits;
  if (command->run == nullptr) return BeginSteps(command->row, args, now_ms);
  if (command->question != nullptr) BeginAudit(command->row, args);  // The members act on it.
  if (AsksMembers(*command, args, now_ms)) return AwaitMembers();
  BeginUntold(command->row, args);
  reply_after_ = 0;
  std::string* out = chain_.Open();
  size_t before = out->size();
  ReplyWriter reply(out, protocol_, ReplyBytesMax());
  command->run(*this, args, reply, now_ms);
  reply.Finish();
  Tell(command->row, args, db_);  // with the database that SELECT or RESET has chosen
  if (sleeps_until_ms_ != 0) {
    AnswerLater(kSleepRequest);
    return Ran::kYes;
  }
  if (at_node_ != nullptr) {
    const Submitted submitted = std::exchange(at_node_, nullptr)(out, now_ms);
    reply_after_ = submitted.after;
    if (!submitted.done) {
      AnswerLater(submitted.id);
      pipeline_.AddStarted(submitted.id, {});
      new_requests_.push_back(submitted.id);
      waits_for_ = submitted.id;
      return Ran::kYes;
    }
  }
  if (std::exchange(reply_when_heard_, false)) {
    AnswerWhenHeard(before, out, now_ms);
    return Ran::kYes;
  }
  Answered(std::string_view(*out).substr(before), reply_after_);
  return Ran::kYes;
}

std::optional<Session::Ran> Session::HoldBack(const CommandRow& row, Args args, uint64_t now_ms) {
  if (server_.loading().is_active() && (row.flags & kFlagLoading) == 0 && !client_.is_internal) {
    return Reject(row, args, kLoadingDataset);
  }
  const SlowScripts::Busy busy = server_.shared().slow_scripts().BusyAt(now_ms);
  if (busy != SlowScripts::Busy::kNot) {
    const bool is_function = busy == SlowScripts::Busy::kFunction;
    const bool kills_another = row.name == (is_function ? "script|kill" : "function|kill");
    if ((row.flags & kFlagAllowBusy) == 0 || kills_another) {
      // The script may be this client's own.
      if (HasToWait(Awaits::kEnds)) return Ran::kWaits;
      return Reject(row, args, is_function ? kBusyFunction : kBusyScript);
    }
  }
  return HoldBackWrite(row, args, row, args, now_ms);
}

std::optional<Session::Ran> Session::HoldBackWrite(const CommandRow& writes, Args its_args,
                                                   const CommandRow& row, Args args,
                                                   uint64_t now_ms) {
  const bool is_write = (writes.flags & kFlagWrite) != 0, adds = MayAddData(writes);
  if (!is_write && !adds) return {};
  Shared& shared = server_.shared();
  if (adds && RoomNow(shared.eviction(), shared.stripes()) == Eviction::Room::kNone) {
    // What this client has sent before may make room.
    if (HasToWait(Awaits::kEnds)) return Ran::kWaits;
    const bool waits =
        room_wait_.Waits(shared.eviction(), shared.stripes(), node_.is_alone(), now_ms);
    client_.blocked.store(waits, std::memory_order_relaxed);
    if (waits) return Ran::kWaits;
    if ((writes.flags & kFlagDenyOom) != 0) return Reject(row, args, kOutOfMemory);
  } else if (adds || &writes == &row) {
    if (room_wait_.is_waiting()) client_.blocked.store(false, std::memory_order_relaxed);
    room_wait_.Reset();
  }
  if (!is_write || client_.is_internal) return {};
  if (!shared.min_replicas().AreLacking(node_.view(), writes, its_args)) return {};
  return Reject(row, args, kNoReplicas);
}

// The reply is what `out` has from `before` on. It comes also to a client that wants no replies: as
// Redis has it, this one is a message.
void Session::AnswerWhenHeard(size_t before, std::string* out, uint64_t now_ms) {
  chain_.set_muted(false);
  std::string reply = out->substr(before);
  const uint64_t request = node_.announcer().ReplyWhenHeard(&reply, now_ms, &node_.outbox());
  if (request == 0) {
    Answered(reply, reply_after_);
  } else {
    out->resize(before);
    AnswerLater(request, reply_after_);
    pipeline_.AddStarted(request, {});
    new_requests_.push_back(request);
    if (tracking_.on) waits_for_ = request;  // Until then a read would not be invalidated.
  }
  chain_.set_muted(replies_ != Replies::kOn);
}

// By which row the node runs it; null: the session does.
const CommandRow* Session::RowAtNode(const SessionCommand& command, Args args) {
  if (command.at_node != nullptr) return command.at_node(*this, args);
  const bool is_keyspace = command.row.kind == RowKind::kKeyspace;
  return is_keyspace && !IsDisabled(command) ? &command.row : nullptr;
}

// It is about a cluster, and the plain face is none.
bool Session::IsDisabled(const SessionCommand& command) const {
  return command.cluster_only && client_.face == Face::kPlain;
}

Session::Ran Session::ExecuteWith(Args args, uint64_t now_ms) {
  Consistency consistency = consistency_;
  absl::StatusOr<size_t> inner = ParseWith(args, &consistency);
  if (!inner.ok()) return Refuse(std::string(inner.status().message()));
  return Execute(args.subspan(*inner), consistency, /*within_with=*/true, now_ms);
}

Session::Ran Session::Submit(const CommandRow& called, const CommandRow& row, Args args,
                             const Consistency& consistency, uint64_t now_ms) {
  // A transaction must not compute from an older value than WATCH has seen.
  if (consistency.read.IsLocalQuorum() && !transaction_->watches.empty()) {
    Consistency stronger = consistency;
    stronger.read = Level::Quorum();
    return Submit(called, row, args, stronger, now_ms);
  }
  if (IsPaused(called, args, now_ms)) return Ran::kWaits;
  // Most commands come alone, and need their footprint only if they do not end at once.
  std::optional<Footprint> footprint;
  const bool may_begin_segment =
      input_follows_ && !node_.is_alone() && (row.flags & kFlagReadonly) == 0;
  if (!pipeline_.empty() || may_begin_segment) footprint = FootprintOf(row, args);
  const bool is_free = !footprint.has_value() || pipeline_.IsFree(*footprint);
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): a unique_ptr owns it
  std::unique_ptr<FollowUp> follow_up = PlanFollowUp(called, args);
  const bool runs_alone = follow_up != nullptr && follow_up->runs_alone();
  const bool waits = (!is_free || (may_begin_segment && footprint->is_ordered)) && !runs_alone &&
                     MayWaitInPipeline(row, *footprint);
  if (!waits && (runs_alone || !is_free) && HasToWait(Awaits::kEnds)) return Ran::kWaits;
  const auto ticket = [&] {
    if (!waits) return TicketOf(row, args);
    return AsWaiting(TicketOf(row, args), (row.flags & kFlagFast) != 0 || row.group == "string");
  };
  const bool may_lack_room = admission_ != nullptr && !admission_->IsOpen();
  if (may_lack_room && !Admit(ticket(), now_ms)) return Ran::kWaits;
  BeginCommand(called, args);
  if (tracking_.on) NoteReadLevel(consistency.read);
  if ((row.flags & kFlagBlocking) != 0) {
    BeginBlocking(row, args, consistency, now_ms);
    return Ran::kYes;
  }

  if (tracks_reads()) RememberReads(called, args);
  Request request = RequestOf(row, args, consistency, now_ms);
  if (follow_up != nullptr) request.traced = follow_up->traced();
  if (!waits) {
    request.deadline_ms += parser_.consumed() / kBytesPerMillisecond;
    SubmitNow(request, std::move(footprint), std::move(follow_up), now_ms);
    return Ran::kYes;
  }
  const Admission::Ticket its_ticket = ticket();
  const uint64_t id = pipeline_.AddWaiting(request, *std::move(footprint), now_ms);
  if (follow_up != nullptr) follow_ups_[id] = std::move(follow_up);
  Pend(id, its_ticket, now_ms);
  return Ran::kYes;
}

void Session::SubmitNow(const Request& request, std::optional<Footprint> footprint,
                        std::unique_ptr<FollowUp> follow_up, uint64_t now_ms) {
  const CommandRow& row = *request.row;
  const auto take_footprint = [&] {
    return footprint.has_value() ? *std::move(footprint) : FootprintOf(row, request.args);
  };
  std::string* out = chain_.Open();
  const size_t before = out->size();
  const Submitted submitted = node_.Submit(request, out, now_ms);
  if (submitted.done) {
    CountLookups(submitted.lookups);
    if (follow_up != nullptr) {
      const std::string_view reply = std::string_view(*out).substr(before);
      out->erase(before, reply.size() - follow_up->OnReply(reply).size());
      follow_up->Run(client_, now_ms);
    }
    Answered(std::string_view(*out).substr(before), submitted.after, submitted.failure);
    if ((row.flags & kFlagReadonly) == 0 && submitted.after != 0 && !node_.is_alone())
      pipeline_.AddUnsynced(take_footprint(), submitted.after);
    return;
  }
  CHECK(submitted.id != 0);
  if (follow_up != nullptr && follow_up->runs_alone()) waits_for_ = submitted.id;
  if (follow_up != nullptr) follow_ups_[submitted.id] = std::move(follow_up);
  new_requests_.push_back(submitted.id);
  Pend(submitted.id, TicketOf(row, request.args), now_ms);
  pipeline_.AddStarted(submitted.id, take_footprint());
}

Request Session::RequestOf(const CommandRow& row, Args args, const Consistency& consistency,
                           uint64_t now_ms) {
  Request request;
  request.row = &row;
  request.args = args;
  request.db = db_;
  request.protocol = protocol_;
  request.consistency = &consistency;
  request.cluster_face = face() == Face::kCluster;
  if (request.cluster_face) request.extra_vnodes = ExtraVnodes(row, args, now_ms);
  request.user = ScriptUser();
  if (row.kind == RowKind::kScript) request.caller = AsScriptCaller();
  request.connection = client_.id;
  request.atomicity =
      chosen_order() == PipelineOrder::kStrict ? Atomicity::kAlways : server_.atomicity();
  if (tracking_.no_loop) request.writer = writer();
  request.deadline_ms = now_ms + server_.request_timeout_ms();
  request.reply_bytes_max = ReplyBytesMax();
  return request;
}

void Session::BeginCommand(const CommandRow& row, Args args) {
  Tell(row, args, db_);
  BeginUntold(row, args);
}

void Session::BeginUntold(const CommandRow& row, Args args) {
  client_.command.store(&row, std::memory_order_relaxed);
  CountCommand(row, args, db_);
  timer_.Begin(row, args);
  if (MayBeAudited(row)) BeginAudit(row, args);
}

void Session::ChargeWrite(Args args) {
  constexpr size_t kRecordHeadBytes = 64;
  size_t bytes = kRecordHeadBytes;
  for (std::string_view arg : args) bytes += arg.size();
  if (const uint64_t wait_ms = server_.host().ChargeWrite(bytes))
    next_write_ns_ = server_.host().SteadyNs() + wait_ms * 1'000'000;
}

bool Session::AwaitsStore(const CommandRow& row) {
  if (next_write_ns_ == 0 || !MayAddData(row)) return false;
  if (server_.host().SteadyNs() >= next_write_ns_) next_write_ns_ = 0;
  return next_write_ns_ != 0;
}

void Session::CountCommand(const CommandRow& row, Args args, uint8_t db) {
  statistics_.Add(Counter::kCommands);
  if (MayAddData(row)) ChargeWrite(args);
  if (!hot_keys_.Takes()) return;
  hot_keys_.Add(row, args, db, node_.view().topology(), server_.host().SteadyNs() / 1'000'000);
}

void Session::Tell(const CommandRow& row, Args args, uint8_t db) {
  if (!server_.monitors().any()) return;
  server_.monitors().Feed(row, args, client_, db, server_.host().WallUs());
}

// CLIENT PAUSE, or more is written than can be evicted, indexed or compacted: the command stays in
// the input, and is tried again with each tick.
bool Session::IsPaused(const CommandRow& row, Args args, uint64_t now_ms) {
  const auto holds = [&](const Pause& pause) {
    const Pause::What what = pause.At(now_ms);
    return what != Pause::What::kNothing && !client_.is_internal &&
           (what == Pause::What::kAll || IsPausedAsWrite(row, args, server_.shared().scripts()));
  };
  const Holds& table = server_.shared().holds();
  const bool is_held =
      holds(table.pause()) || (holds(table.relayed_pause()) && !PassesRelayedPause(face(), row));
  const bool paused = is_held || IsThrottled(server_.shared(), row) ||
                      AwaitsIndexer(node_, row, args, db_) || AwaitsStore(row);
  if (paused != is_paused()) client_.blocked.store(paused, std::memory_order_relaxed);
  return paused;
}

Session::Ran Session::Reject(const CommandRow& row, Args args, std::string_view error) {
  server_.command_statistics().OfLoop(node_.loop()).Of(row).AddRejected(error);
  if (MayBeAudited(row)) AuditRefusal(row, "-" + std::string(error));
  if (row.name != "exec") return Refuse(error);
  // Of EXEC, MONITOR tells even so: it ends the transaction.
  Tell(row, args, db_);
  EndTransaction();
  return Refuse(ExecAborted(error));
}

// Without a word, as on Redis: the body must not be reached.
Session::Ran Session::HangUp() {
  heard_http_ = true;
  closing_ = true;
  return Ran::kYes;
}

Session::Ran Session::Fail(const CommandRow& row, Args args, std::string_view error) {
  BeginCommand(row, args);
  std::string* out = chain_.Open();
  const size_t before = out->size();
  ReplyWriter(out, protocol_).Error(error);
  Answered(std::string_view(*out).substr(before), 0);
  return Ran::kYes;
}

Session::Ran Session::Refuse(std::string_view error) {
  if (transaction_->open) transaction_->failed = true;
  statistics_.Add(Counter::kErrors);
  server_.errors().Add(error);
  ReplyWriter(chain_.Open(), protocol_).Error(error);
  chain_.Written();
  return Ran::kYes;
}

void Session::Answered(std::string_view reply, uint64_t after, const Failure& failure) {
  CountReply(reply);
  if (failure.is_unknown()) statistics_.Add(Counter::kUnknownOutcomes);
  timer_.Answered(reply, after);
  if (!audited_.empty()) EndAudit(kAuditedNow, reply);
  const size_t before = chain_.bytes();
  chain_.Written(after, failure);
  CloseIfDropped(chain_.bytes() > before);
}

void Session::AnswerLater(uint64_t id, uint64_t after) {
  timer_.Pending(id);
  chain_.Pending(id, after);
  if (audited_.empty()) return;
  if (const auto begun = audited_.extract(kAuditedNow)) audited_[id] = std::move(begun.mapped());
}

void Session::AnsweredLater(uint64_t id, std::string_view reply, uint64_t after,
                            const Failure& failure) {
  if (!audited_.empty()) EndAudit(id, reply);
  const size_t before = chain_.bytes();
  if (!chain_.OnReply(id, after, reply, failure)) return;
  CountReply(reply);
  CloseIfDropped(chain_.bytes() > before);
  if (failure.is_unknown()) statistics_.Add(Counter::kUnknownOutcomes);
}

void Session::CountReply(std::string_view reply) {
  if (!reply.starts_with("-")) return;
  if (IsErrorReply(reply, kReplyTooLarge)) {
    meets_dropped_reply_ = true;
    return;
  }
  statistics_.Add(Counter::kErrors);
  server_.errors().Add(reply.substr(1));
}

void Session::CountLookups(const Lookups& lookups) {
  statistics_.Add(Counter::kHits, lookups.hits);
  statistics_.Add(Counter::kMisses, lookups.misses);
}

}  // namespace kindred
