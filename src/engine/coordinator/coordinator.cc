#include "coordinator/coordinator.h"

#include <algorithm>
#include <optional>

#include "base/number.h"
#include "command/run_command.h"
#include "coordinator/compound_executor.h"
#include "coordinator/local_read_run.h"
#include "coordinator/script_requests.h"
#include "coordinator/staged_run.h"
#include "keys/key_families.h"
#include "loop/use_replies.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "resp/errors.h"
#include "routing/forward.h"
#include "routing/split_run.h"
#include "state/stripe_locks.h"

namespace kindred {
namespace {

// A node that has left answers its clients' last commands within this time, and ends.
constexpr uint64_t kLeftServedMs = 10'000;

bool IsReadOfOneKey(const Commands& commands) {
  const bool is_plain = !commands.multi && commands.watches.empty() && commands.decision.empty();
  if (!is_plain || commands.list.size() != 1 || commands.keys.size() != 1) return false;
  const RowKind kind = commands.list.front().row->kind;
  return kind == RowKind::kRead || kind == RowKind::kRecordRead;
}

// The parts of a write have no order, and others may write between them. So a key that stands
// twice is deleted once, or keeps only its last value. Each key has `step` arguments.
std::vector<std::string_view> EachKeyOnce(Args args, size_t step) {
  absl::flat_hash_map<std::string_view, size_t> places;
  std::vector<std::string_view> last = {args.front()};
  for (size_t i = 1; i + step <= args.size(); i += step) {
    const auto [place, is_new] = places.try_emplace(args[i], last.size());
    if (is_new) last.resize(last.size() + step);
    std::ranges::copy(args.subspan(i, step), &last[place->second]);
  }
  return last;
}

// The reply to the reads of a WATCH, if leases cover all its keys.
std::optional<JobResult> LeasedRecordsOf(const Commands& commands, const CoordinatorDeps& deps,
                                         const Turn& turn) {
  const auto is_read = [](const Commands::Command& each) { return each.row == &RecordRow(); };
  if (!commands.multi || !commands.watches.empty() ||
      !std::ranges::all_of(commands.list, is_read) || turn.view->is_alone() ||
      turn.view->has_left())
    return {};
  JobResult result;
  ReplyWriter reply(&result.reply, commands.protocol);
  reply.Array(commands.list.size());
  for (const Commands::Command& each : commands.list) {
    const std::string& key = commands.keys[each.keys.front()];
    const uint32_t vnode = turn.view->VnodeOfRecordKey(key);
    Stripe& stripe = deps.stripes.OfVnode(vnode);
    std::lock_guard lock(stripe.mutex());
    const CachedRecord* const entry = deps.own_copy.FindLeased(stripe, key, vnode, turn);
    if (entry == nullptr) return {};
    result.after = std::max(result.after, entry->sequence);
    RecordRow().read_record(entry->record, each.args.args(), {}, reply);
  }
  return result;
}

// DEL answers how many keys it has changed. MSET changes all that it has `named`.
uint64_t KeysChangedBy(std::string_view reply, size_t named) {
  if (!reply.starts_with(':')) return reply.starts_with('+') ? named : 0;
  return static_cast<uint64_t>(ParseInt64(reply.substr(1, reply.size() - 3)).value_or(0));
}

}  // namespace

Coordinator::Coordinator(const CoordinatorDeps& deps, uint32_t loop) : deps_(deps) {
  deps_.transactions.Attach(loop, &queued_);
}

Submitted Coordinator::Submit(const Request& request, std::string* reply, const Turn& turn) {
  Submitted at_once{.done = true};
  const size_t before = reply->size();
  const bool is_quick = !StagedRun::IsLargeRestore(*request.row, request.args) &&
                        !NeedsScript(*request.row, request.args) && !ReportsUses(*request.row);
  const KeyRange keys = KeysOf(*request.row, request.args);
  const bool is_answered = is_quick && deps_.own_copy.Answer(request, keys, reply, &at_once, turn);
  const bool is_miss = is_answered && at_once.lookups.misses == keys.count &&
                       (request.row->flags & kFlagReadonly) != 0;
  if (!is_miss) deps_.uses.Count({request.row, request.args, request.db}, keys, turn);
  if (is_answered) return at_once;
  reply->resize(before);

  const uint64_t id = request.id != 0 ? request.id : deps_.ids.Next();
  if (is_quick && deps_.frames.TryAdd(request, id, turn)) return {.id = id};
  const Path path = PathOf(request, *turn.view, deps_.cluster.has_left(), deps_.settings.rules);
  const auto job = [&] { return NewJob(request, id, path, turn); };
  switch (path) {
    case Path::kReplicas:
      if (!deps_.read_frames.TryAdd(request, id, turn)) deps_.reader.Read(job(), turn);
      break;
    case Path::kPrimary:
      deps_.router.Send(job(), {}, turn);
      break;
    case Path::kKeyByKey:
      RunSplit(request, ReplyToClient(id), turn);
      break;
    case Path::kTransaction:
      RunTransaction(request, id, job(), turn);
      break;
    case Path::kScript:
      return SubmitScript(request, reply, turn);
    case Path::kSite:
      std::make_shared<LocalReadRun>(deps_, job(), turn)->Run(turn);
      break;
    case Path::kStaged: {
      const Job staged = job();
      std::make_shared<StagedRun>(deps_, staged.commands, staged)->Begin(turn);
      break;
    }
    case Path::kNone:
      ReplyWriter(reply, request.protocol).Error(kCrossSlot);
      return {.done = true};
  }
  return {.id = id};
}

Job Coordinator::NewJob(const Request& request, uint64_t id, Path path, const Turn& turn) {
  const CommandRow& row = *request.row;
  const Request::Command command{&row, request.args, request.db};
  // A primary runs several keys of MSET and its like as one only in a MULTI.
  const bool as_multi = path == Path::kPrimary && row.join != Join::kOneKey;
  std::shared_ptr<Commands> commands =
      LocateCommands(turn.topology(), {&command, 1}, {}, as_multi, request.protocol);
  commands->reply_bytes_max = request.reply_bytes_max;
  const bool is_joined = row.join != Join::kOneKey && !turn.view->is_alone();
  const bool may_split = is_joined && request.atomicity == Atomicity::kAuto;
  commands->is_segment = may_split && path == Path::kTransaction;
  Job job{std::move(commands), *request.consistency, request.deadline_ms,
          request.writer,      ReplyToClient(id),    {},
          request.connection};
  CompleteUseReplies(deps_.uses, &job, turn);
  const bool has_many_keys = row.kind == RowKind::kManyKeys;
  if (may_split) SplitIfRefused(&job);
  if ((has_many_keys || is_joined) && (row.flags & kFlagWrite) == 0) job.FailAsRead();
  if (path == Path::kSite || path == Path::kStaged) return job;
  if (MakesCollection(row)) StagedRun::IfTooLarge(deps_, job.commands, &job);
  job.is_plain = !has_many_keys && row.join == Join::kOneKey;
  if (has_many_keys || row.kind == RowKind::kWrite) job.ExplainNoQuorum(*turn.view);
  if (!as_multi) return job;
  job.then = [then = std::move(job.then)](JobResult&& result, const Turn& later) {
    if (result.reply.starts_with('*'))
      result.reply = std::string(ReplyElements(result.reply).front());
    then(std::move(result), later);
  };
  return job;
}

// What would be refused at once runs by itself, and gets its own error.
bool Coordinator::MayJoinSegment(const Request& request, const Turn& turn) {
  const Path path = PathOf(request, *turn.view, deps_.cluster.has_left(), deps_.settings.rules);
  return FitsSegment(request, path, *turn.view) &&
         (request.row->kind != RowKind::kScript || ErrorOfScript(deps_, request, turn).empty());
}

// It may turn out only now that a key has no majority, that the values are too large, or that a
// primary takes no transaction.
void Coordinator::SplitIfRefused(Job* job) {
  job->then = [this, whole = *job](JobResult&& result, const Turn& turn) {
    if (result.outcome != Outcome::kRefused) return whole.then(std::move(result), turn);
    const Commands::Command& command = whole.commands->list.front();
    const Request request{.row = command.row,
                          .args = command.args.args(),
                          .db = command.db,
                          .protocol = whole.commands->protocol,
                          .consistency = &whole.consistency,
                          .deadline_ms = turn.DeadlineMs(turn.timeout_ms),
                          .writer = whole.writer,
                          .atomicity = Atomicity::kAuto,
                          .connection = whole.connection,
                          .reply_bytes_max = whole.commands->reply_bytes_max};
    const FailureReason reason = result.failure.reason;
    const bool is_only_as_one =
        whole.commands->MayWrite()
            ? reason == FailureReason::kDiskFull && !whole.commands->AddsData()
            : reason == FailureReason::kDiskFailed || reason == FailureReason::kTopologyChanging;
    const bool splits =
        is_only_as_one || reason == FailureReason::kNoWaitAbort ||
        !RunsAsOne(request, KeysOf(*request.row, request.args), *turn.view, deps_.settings.rules);
    splits ? RunSplit(request, whole.then, turn) : whole.then(std::move(result), turn);
  };
}

void Coordinator::RunSplit(Request request, Job::Then then, const Turn& turn) {
  std::vector<std::string_view> args;
  if (request.row->kind == RowKind::kWrite && !Sabotaged(deps_.settings.rules.split_key_once))
    request.args = args = EachKeyOnce(request.args, request.row->join == Join::kAllOk ? 2 : 1);
  const KeyRange keys = KeysOf(*request.row, request.args);
  const bool has_parts = request.row->kind == RowKind::kWrite && keys.count > 1;
  const uint64_t tag = has_parts ? deps_.events.TagParts(request.writer) : request.writer;
  if (std::exchange(request.writer, tag) != tag) {
    then = [this, tag, named = keys.count, reply = std::move(then)](JobResult&& result,
                                                                    const Turn& later) {
      deps_.events.TellEndOfParts(tag, KeysChangedBy(result.reply, named), later);
      reply(std::move(result), later);
    };
  }
  const SplitRun::Runners runners{deps_.own_copy, deps_.reader, deps_.frames};
  std::make_shared<SplitRun>(deps_.store, deps_.waits, runners, request, std::move(then),
                             turn.now_ms)
      ->GoOn(turn);
}

void Coordinator::RunTransaction(const Request& request, uint64_t id, Job job, const Turn& turn) {
  const auto run = std::make_shared<CompoundExecutor>(deps_, std::move(job));
  if ((request.row->flags & kFlagBlocking) != 0) {
    const std::weak_ptr<bool> token = clients_[id] = std::make_shared<bool>();
    run->set_is_abandoned([token] { return token.expired(); });
  }
  run->RunHere(turn);
}

Submitted Coordinator::SubmitScript(const Request& request, std::string* reply, const Turn& turn) {
  const bool is_script = request.row->kind == RowKind::kScript;
  const std::string error = is_script ? ErrorOfScript(deps_, request, turn) : "";
  if (!error.empty()) {
    ReplyWriter(reply, request.protocol).Error(error);
    return {.done = true};
  }
  Request group = request;
  group.commands = {{request.row, request.args, request.db}};
  return SubmitCompound(group, turn);
}

Submitted Coordinator::SubmitCompound(const Request& request, const Turn& turn) {
  const uint64_t id = request.id != 0 ? request.id : deps_.ids.Next();
  Job job{LocateGroup(deps_, request, id, turn),
          *request.consistency,
          request.deadline_ms,
          request.writer,
          ReplyToClient(id),
          request.caller,
          request.connection};
  CompleteUseReplies(deps_.uses, &job, turn);
  for (const Request::Command& each : request.commands)
    deps_.uses.Count(each, KeysOf(*each.row, each.args), turn);
  if (std::optional<JobResult> watched = LeasedRecordsOf(*job.commands, deps_, turn)) {
    job.then(*std::move(watched), turn);
    return {.id = id};
  }
  if (job.consistency.read.IsLocalQuorum()) job.consistency.read = Level::Quorum();
  const auto only_reads = [](const auto& each) { return (each.row->flags & kFlagReadonly) != 0; };
  if (!request.multi && std::ranges::all_of(request.commands, only_reads)) job.FailAsRead();
  job.ExplainNoQuorum(*turn.view);
  if (!request.multi && request.commands.size() == 1 && request.commands[0].row->name == "move") {
    const Args args = request.commands.front().args;
    const uint8_t db = request.commands.front().db;
    const std::string_view words[] = {MoveRow().name, args[1], args[1], "db", args[2]};
    StagedRun::IfTooLarge(
        deps_, LocateCommand(turn.topology(), {&MoveRow(), words, db}, request.protocol), &job);
  }
  const auto run = std::make_shared<CompoundExecutor>(deps_, std::move(job));
  run->set_no_wait(request.no_wait);
  run->Run(turn);
  return {.id = id};
}

Job::Then Coordinator::ReplyToClient(uint64_t id) {
  clients_.try_emplace(id);
  return [this, id](JobResult&& result, const Turn& turn) {
    if (clients_.erase(id) != 0) {
      turn.out->replies.push_back(
          {id, result.after, std::move(result.reply), result.lookups, result.failure});
    } else {
      abandoned_.erase(id);
    }
  };
}

// Of two nodes that go by different topologies one may have been restarted before the cluster that
// it had joined was on its disk: it is no member yet, and has none of the keys.
void Coordinator::OnForward(Peer from, LinkId link, const Forward& forward,
                            std::optional<uint64_t> relay_to, const Turn& turn) {
  deps_.frames.RunFrames(turn);
  Job::Then answer = deps_.replies.To({from, link, forward.id});
  if (!Serves(from, turn)) {
    answer({.outcome = Outcome::kNotHere, .failure = {.epoch = turn.view->dealt_epoch()}}, turn);
    return deps_.timings.Probe(from, turn);
  }
  std::optional<Job> job = JobOf(forward, deps_.commands, turn.topology(), turn.now_ms);
  // What this node names from now on is later than when the commands were sent.
  const uint64_t sent = std::max(forward.once.sent, forward.attempt.since);
  const bool is_understood = job.has_value() &&
                             turn.view->CommonVnode(job->commands->keys).has_value() &&
                             (sent == 0 || Sabotaged(deps_.settings.rules.hear_requests) ||
                              deps_.clock.Hear(sent, turn.now_ms));
  if (!is_understood) {
    constexpr std::string_view kError =
        "ERR the forwarded command is not understood, or its time is too far ahead; nothing was "
        "done";
    return answer(JobResult::Rejected(kError), turn);
  }
  job->then = std::move(answer);
  job->sender = from;
  if (relay_to.has_value()) return Relay(*std::move(job), *relay_to, turn);
  RunForPeer(*std::move(job), turn);
}

// If the frame is not taken, each of its commands gets the answer that it would get by itself.
void Coordinator::OnForwardFrame(Peer from, LinkId link, const ForwardFrame& frame,
                                 const Turn& turn) {
  if (RoomNow(deps_.eviction, deps_.stripes) != Eviction::Room::kNone) room_wait_.Reset();
  if (Serves(from, turn) && deps_.frames.OnFrame(from, link, frame, turn)) return;
  for (const Message& each : Unframe(frame))
    OnForward(from, link, each.Get<Forward>(), std::nullopt, turn);
}

void Coordinator::RunForPeer(Job job, const Turn& turn) {
  if (for_room_.empty() && !WaitsForRoom(job, turn)) return RunForward(std::move(job), turn);
  for_room_.push_back(std::move(job));
}

void Coordinator::Relay(Job job, uint64_t to, const Turn& turn) {
  const std::optional<Peer> peer = turn.view->PeerNumbered(to);
  if (peer.value_or(kSelf) != kSelf) return deps_.router.RelayForPeer(std::move(job), *peer, turn);
  // Each node takes some time off, so that a read cannot go round for ever.
  job.deadline_ms -= deps_.settings.request_timeout_ms / 10;
  const bool may_read =
      peer.has_value() && IsReadOfOneKey(*job.commands) && job.deadline_ms > turn.now_ms;
  if (!may_read) return job.then({Outcome::kNotHere}, turn);
  if (job.consistency.write.IsLocalQuorum()) {
    job.consistency.read = job.consistency.write;
    job.is_plain = true;
  }
  deps_.reader.Read(std::move(job), turn);
}

bool Coordinator::WaitsForRoom(const Job& job, const Turn& turn) {
  if (!job.commands->AddsData() && !job.commands->HasScripts()) return false;
  if (RoomNow(deps_.eviction, deps_.stripes) == Eviction::Room::kNone) {
    return room_wait_.Waits(deps_.eviction, deps_.stripes, /*is_alone=*/false, turn.now_ms);
  }
  room_wait_.Reset();
  return false;
}

void Coordinator::RunForward(Job job, const Turn& turn) {
  if (room_wait_.has_refused() && job.commands->AddsData()) {
    return job.then(JobResult::Rejected(kOutOfMemory), turn);
  }
  deps_.router.RunForPeer(std::move(job), turn);
}

bool Coordinator::Serves(Peer peer, const Turn& turn) const {
  // A node that has just started may have a wrong clock, and would take keys for expired.
  if (!deps_.clock.knows_time() && !Sabotaged(deps_.settings.rules.share_time)) return false;
  if (turn.view->IsMember(peer)) return true;
  const auto found = leaving_ms_.find(peer);
  return found != leaving_ms_.end() && turn.now_ms < found->second + kLeftServedMs;
}

void Coordinator::OnTick(const Turn& turn) {
  deps_.transactions.OnTick(turn);
  for (; !for_room_.empty() && !WaitsForRoom(for_room_.front(), turn); for_room_.pop_front()) {
    RunForward(std::move(for_room_.front()), turn);
  }
  if (turn.view->topology().is_moving()) {
    const auto& nodes = turn.view->topology().nodes();
    for (size_t i = 0; i < nodes.size(); ++i) {
      if (nodes[i].is_leaving) leaving_ms_[turn.view->PeerOfNode(i)] = turn.now_ms;
    }
  }
}

void Coordinator::Abandon(uint64_t id) {
  if (clients_.erase(id) != 0) abandoned_.insert(id);
}

}  // namespace kindred
