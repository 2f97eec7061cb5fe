#include "coordinator/coordinator.h"

#include <algorithm>
#include <optional>

#include "base/number.h"
#include "command/run_command.h"
#include "keys/key_families.h"
#include "loop/job_ids.h"
#include "loop/use_replies.h"
#include "loop/use_tracker.h"
#include "loop/waits.h"
#include "primary/full_disk.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "request/settings.h"
#include "resp/errors.h"
#include "routing/frame_router.h"
#include "routing/key_reader.h"
#include "routing/own_copy.h"
#include "routing/read_frames.h"
#include "routing/router.h"
#include "routing/split_run.h"
#include "state/cluster_state.h"
#include "state/event_feed.h"
#include "state/stripe_locks.h"
#include "state/stripes.h"
#include "store/store.h"

namespace kindred {
namespace {

constexpr std::string_view kTooLargeToBeAtomic =
    "ERR a command on several keys takes at most 2000000 keys and 64 MiB; nothing was done";

// The parts of a split write are unordered, and other writes may come between them. So a repeated
// key is deleted once, or gets only its last value. Each key has `step` arguments.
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

// Its handler alone answers it, and takes little time.
bool IsQuick(const Request::Command& command) {
  return !StagedRun::IsLargeRestore(*command.row, command.args) &&
         !NeedsScript(*command.row, command.args) && !ReportsUses(*command.row);
}

// A read-only script need not go to the primary of keys that a lease covers.
bool ReadsLeasedVnode(const Commands& commands, const Coordinator::Deps& deps, const Turn& turn) {
  if (!commands.HasScripts() || !OnlyReads(commands)) return false;
  const std::optional<uint32_t> vnode = turn.view->CommonVnode(commands.keys);
  if (!vnode.has_value()) return false;
  Stripe& stripe = deps.stripes.OfVnode(*vnode);
  std::lock_guard lock(stripe.mutex());
  return turn.view->PrimaryOf(*vnode) != kSelf &&
         std::ranges::all_of(commands.keys, [&](const std::string& key) {
           return deps.own_copy.FindLeased(stripe, key, *vnode, turn, Detail::kOutline) != nullptr;
         });
}

// DEL answers how many keys it has changed. MSET changes all that it has `named`.
uint64_t KeysChangedBy(std::string_view reply, size_t named) {
  if (!reply.starts_with(':')) return reply.starts_with('+') ? named : 0;
  return static_cast<uint64_t>(ParseInt64(reply.substr(1, reply.size() - 3)).value_or(0));
}

}  // namespace

Coordinator::Coordinator(const Deps& deps, uint32_t loop) : deps_(deps) {
  deps_.transactions.Attach(loop, &queued_);
}

Submitted Coordinator::Submit(const Request& request, std::string* reply, const Turn& turn) {
  Submitted at_once{.done = true};
  const size_t before = reply->size();
  const bool is_quick = IsQuick({request.row, request.args});
  const KeyRange keys = KeysOf(*request.row, request.args);
  const bool is_answered = is_quick && deps_.own_copy.Answer(request, keys, reply, &at_once, turn);
  const bool is_miss = is_answered && at_once.lookups.misses == keys.count &&
                       (request.row->flags & kFlagReadonly) != 0;
  if (!is_miss) deps_.uses.Count({request.row, request.args, request.db}, keys, turn);
  if (is_answered) return at_once;
  reply->resize(before);

  const uint64_t id = request.id != 0 ? request.id : deps_.ids.Next();
  if (is_quick && deps_.frames.TryAdd(request, id, turn)) return {.id = id};
  const Path path = PathOf(request, *turn.view, deps_.cluster.has_left(), deps_.settings);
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
      std::make_shared<LocalReadRun>(deps_.local_read_run, job(), turn)->Run(turn);
      break;
    case Path::kStaged: {
      const Job staged = job();
      std::make_shared<StagedRun>(deps_.staged_run, staged.commands, staged)->Begin(turn);
      break;
    }
    case Path::kNone:
      ReplyWriter(reply, request.protocol).Error(kCrossSlot);
      return {.done = true};
    case Path::kTooLarge:
      ReplyWriter(reply, request.protocol).Error(kTooLargeToBeAtomic);
      return {.done = true};
  }
  return {.id = id};
}

Job Coordinator::NewJob(const Request& request, uint64_t id, Path path, const Turn& turn) {
  const CommandRow& row = *request.row;
  const Request::Command command{&row, request.args, request.db};
  // A primary runs a command like MSET atomically only inside a MULTI.
  const bool as_multi = path == Path::kPrimary && row.join != Join::kOneKey;
  std::shared_ptr<Commands> commands =
      LocateCommands(turn.topology(), {&command, 1}, {}, as_multi, request.protocol);
  commands->reply_bytes_max = request.reply_bytes_max;
  const bool is_joined = row.join != Join::kOneKey && !turn.view->is_alone();
  const bool may_split =
      is_joined && request.atomicity == Atomicity::kAuto && request.consistency->sloppy;
  Job job{std::move(commands), *request.consistency, request.deadline_ms,
          request.writer,      ReplyToClient(id),    {},
          request.connection};
  // Whoever asks for siblings handles conflicts.
  if (row.name == "siblings" || Sabotaged(deps_.settings.rules.sloppy_on_request))
    job.consistency.sloppy = true;
  CompleteUseReplies(deps_.uses, &job, turn);
  const bool has_many_keys = row.kind == RowKind::kManyKeys;
  if (may_split) SplitIfRefused(&job);
  if ((has_many_keys || is_joined) && (row.flags & kFlagWrite) == 0) job.FailAsRead();
  if (path == Path::kSite || path == Path::kStaged) return job;
  if (MakesCollection(row)) StagedRun::IfTooLarge(deps_.staged_run, job.commands, &job);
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

// A command that would be rejected at once runs alone, to get its own error.
bool Coordinator::MayJoinSegment(const Request& request, const Turn& turn) {
  const Path path = PathOf(request, *turn.view, deps_.cluster.has_left(), deps_.settings);
  return FitsSegment(request, path, *turn.view) &&
         (request.row->kind != RowKind::kScript ||
          ErrorOfScript(deps_.script_requests, request, turn).empty());
}

// Falls back to a sloppy quorum, key by key. Only the attempt may show that a key has no majority.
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
    const bool splits =
        !RunsAsOne(request, KeysOf(*request.row, request.args), *turn.view, deps_.settings);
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
  const auto run = std::make_shared<CompoundExecutor>(deps_.compound_executor, std::move(job));
  if ((request.row->flags & kFlagBlocking) != 0) {
    const std::weak_ptr<bool> token = clients_[id] = std::make_shared<bool>();
    run->set_is_abandoned([token] { return token.expired(); });
  }
  run->RunHere(turn);
}

Submitted Coordinator::SubmitScript(const Request& request, std::string* reply, const Turn& turn) {
  const bool is_script = request.row->kind == RowKind::kScript;
  const std::string error = is_script ? ErrorOfScript(deps_.script_requests, request, turn) : "";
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
  std::optional<JobResult> read = std::ranges::all_of(request.commands, IsQuick)
                                      ? deps_.own_copy.AnswerCompound(request, turn)
                                      : std::nullopt;
  if (read.has_value()) {
    for (const Request::Command& each : request.commands)
      deps_.uses.Count(each, KeysOf(*each.row, each.args), turn);
    turn.out->replies.push_back({id, read->after, std::move(read->reply), read->lookups});
    return {.id = id};
  }
  Job job{LocateGroup(deps_.script_requests, request, id, turn),
          *request.consistency,
          request.deadline_ms,
          request.writer,
          ReplyToClient(id),
          request.caller,
          request.connection};
  CompleteUseReplies(deps_.uses, &job, turn);
  for (const Request::Command& each : request.commands)
    deps_.uses.Count(each, KeysOf(*each.row, each.args), turn);
  if (job.consistency.read.IsLocalQuorum()) job.consistency.read = Level::Quorum();
  const auto only_reads = [](const auto& each) { return (each.row->flags & kFlagReadonly) != 0; };
  if (!request.multi && std::ranges::all_of(request.commands, only_reads)) job.FailAsRead();
  job.ExplainNoQuorum(*turn.view);
  if (!request.multi && request.commands.size() == 1 && request.commands[0].row->name == "move") {
    const Args args = request.commands.front().args;
    const uint8_t db = request.commands.front().db;
    const std::string_view words[] = {MoveRow().name, args[1], args[1], "db", args[2]};
    StagedRun::IfTooLarge(deps_.staged_run,
                          LocateCommand(turn.topology(), {&MoveRow(), words, db}, request.protocol),
                          &job);
  }
  const bool runs_here = ReadsLeasedVnode(*job.commands, deps_, turn);
  const auto run = std::make_shared<CompoundExecutor>(deps_.compound_executor, std::move(job));
  run->set_no_wait(request.no_wait);
  runs_here ? run->RunHere(turn) : run->Run(turn);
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

void Coordinator::OnTick(const Turn& turn) { deps_.transactions.OnTick(turn); }

size_t Coordinator::client_requests() const {
  return clients_.size() + abandoned_.size() + deps_.frames.client_requests() +
         deps_.read_frames.client_requests();
}

void Coordinator::Abandon(uint64_t id) {
  if (clients_.erase(id) != 0) abandoned_.insert(id);
}

}  // namespace kindred
