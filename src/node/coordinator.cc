#include "node/coordinator.h"

#include <algorithm>
#include <optional>

#include "base/check.h"
#include "command/run_command.h"
#include "node/forward.h"
#include "node/group_run.h"
#include "node/internal_commands.h"
#include "node/locate.h"
#include "node/node.h"
#include "node/script_requests.h"
#include "node/split_run.h"
#include "node/stripe_locks.h"
#include "resp/errors.h"
#include "store/keys.h"

namespace kindred {
namespace {

// A node that has left answers its clients' last commands within this time, and ends.
constexpr uint64_t kLeftServedMs = 10'000;

bool AddsData(const Commands& commands) {
  return std::ranges::any_of(commands.list, [](const Commands::Command& command) {
    return (command.row->flags & kFlagDenyOom) != 0;
  });
}

}  // namespace

Coordinator::Coordinator(Node& node)
    : node_(node),
      shared_(node.shared()),
      ids_(node.loop()),
      waits_(ids_),
      own_copy_(node),
      router_(node, ids_, waits_),
      reader_(node, ids_, own_copy_, router_),
      pipelined_(node, waits_, router_) {}

Submitted Coordinator::Submit(const Request& request, std::string* reply, const Turn& turn) {
  const KeyRange keys = KeysOf(*request.row, request.args);
  const size_t before = reply->size();
  Submitted at_once{.done = true};
  if (own_copy_.Answer(request, keys, reply, &at_once, turn)) return at_once;
  reply->resize(before);
  const CommandRow& row = *request.row;
  if (row.kind == RowKind::kScript) return SubmitScript(request, reply, turn);
  const bool as_one = row.kind == RowKind::kManyKeys;
  const bool many_slots = as_one && !InOneSlot(row, request.args, turn.view->topology());
  if (many_slots && request.cluster_face) {
    ReplyWriter(reply, request.protocol).Error(kCrossSlot);
    return at_once;
  }
  const uint64_t id = ids_.Next();
  // On a node that is alone MSET, DEL and their like run as one, too.
  const bool joined_as_one = row.join != Join::kOneKey && turn.view->is_alone() && keys.count > 1 &&
                             keys.count <= StripeLocks::kKeysMax && !request.consistency->context;
  if (row.join != Join::kOneKey && !joined_as_one) {
    const SplitRun::Runners runners{own_copy_, reader_, router_};
    std::make_shared<SplitRun>(shared_, waits_, runners, request, ReplyToClient(id), turn.now_ms)
        ->GoOn(turn);
    return {.id = id};
  }
  Job job{LocateCommand(node_.topology(), {&row, request.args, request.db}, request.protocol),
          *request.consistency,
          request.deadline_ms,
          request.writer,
          ReplyToClient(id),
          {},
          request.connection};
  if (many_slots) job.consistency.strict = true;  // what it reads it writes with a guard
  if (many_slots || joined_as_one) {
    std::make_shared<GroupRun>(node_, waits_, router_, std::move(job))->RunHere(turn);
  } else if (as_one || row.kind == RowKind::kWrite) {
    router_.Send(std::move(job), {}, turn);
  } else {
    reader_.Read(std::move(job), turn);
  }
  return {.id = id};
}

Submitted Coordinator::SubmitScript(const Request& request, std::string* reply, const Turn& turn) {
  const std::string error = ErrorOfScript(shared_, request, turn);
  if (!error.empty()) {
    ReplyWriter(reply, request.protocol).Error(error);
    return {.done = true};
  }
  const GroupRequest::Command command{request.row, request.args, request.db};
  GroupRequest group;
  group.commands = {command};
  group.protocol = request.protocol;
  group.consistency = request.consistency;
  group.deadline_ms = request.deadline_ms;
  group.user = request.user;
  group.writer = request.writer;
  group.follows = request.follows;
  group.caller = request.caller;
  group.connection = request.connection;
  return SubmitGroup(group, turn);
}

Submitted Coordinator::SubmitGroup(const GroupRequest& request, const Turn& turn) {
  const uint64_t id = ids_.Next();
  Job job{LocateGroup(shared_, request, id, turn),
          *request.consistency,
          request.deadline_ms,
          request.writer,
          ReplyToClient(id),
          request.caller,
          request.connection};
  if (clients_.contains(request.follows) && shared_.settings().rules.scripts_wait) {
    pipelined_.Add(request.follows, id, std::move(job), turn);
  } else {
    std::make_shared<GroupRun>(node_, waits_, router_, std::move(job))->Run(turn);
  }
  return {.id = id};
}

Job::Then Coordinator::ReplyToClient(uint64_t id) {
  clients_.insert(id);
  return [this, id](JobResult&& result, const Turn& turn) {
    if (clients_.erase(id) != 0) {
      turn.out->replies.push_back({id, result.after, std::move(result.reply), result.lookups});
    }
    pipelined_.OnEnded(id, turn);
  };
}

// Of two nodes that go by different topologies one may have been restarted before the cluster that
// it had joined was on its disk: it is no member yet, and has none of the keys.
void Coordinator::OnForward(Peer from, LinkId link, const Forward& forward, const Turn& turn) {
  const auto answer = [this, link, id = forward.id](JobResult&& result, const Turn& then) {
    const uint64_t clock = result.outcome == Outcome::kNotHere ? shared_.clock().last() : 0;
    then.out->answers.push_back(
        {link, result.after,
         Forwarded{id, result.outcome, std::move(result.reply), clock, result.lookups}});
  };
  if (!turn.view->IsMember(from) && !HasJustLeft(from, turn)) {
    answer({Outcome::kNotHere, 0, std::to_string(turn.view->dealt_epoch())}, turn);
    return node_.Probe(from, turn);
  }
  std::optional<Job> job = JobOf(forward, shared_.commands(), node_.topology(), turn.now_ms);
  // What this node names from now on is later than when the commands were sent.
  const bool is_understood =
      job.has_value() && node_.CommonVnode(job->commands->keys).has_value() &&
      (forward.once.sent == 0 || shared_.clock().Hear(forward.once.sent, turn.now_ms));
  if (!is_understood) {
    constexpr std::string_view kError =
        "ERR the forwarded command is not understood, or its time is too far ahead; nothing was "
        "done";
    return answer({Outcome::kRefused, 0, ErrorReply(kError, 2)}, turn);
  }
  job->then = answer;
  if (for_room_.empty() && !WaitsForRoom(*job, turn))
    return RunForward(*std::move(job), forward, turn);
  for_room_.emplace_back(*std::move(job), forward);
}

bool Coordinator::WaitsForRoom(const Job& job, const Turn& turn) {
  if (!AddsData(*job.commands) && !job.commands->HasScripts()) return false;
  if (RoomNow(shared_) == Eviction::Room::kNone) {
    return room_wait_.Waits(shared_, /*is_alone=*/false, turn.now_ms);
  }
  room_wait_.Reset();
  return false;
}

void Coordinator::RunForward(Job job, const Forward& forward, const Turn& turn) {
  if (room_wait_.has_refused() && AddsData(*job.commands)) {
    return job.then(job.Error(Outcome::kRefused, kOutOfMemory), turn);
  }
  router_.RunForPeer(std::move(job), forward, turn);
}

bool Coordinator::HasJustLeft(Peer peer, const Turn& turn) const {
  const auto found = leaving_ms_.find(peer);
  return found != leaving_ms_.end() && turn.now_ms < found->second + kLeftServedMs;
}

void Coordinator::SendOwn(std::shared_ptr<const Commands> commands, Router::How how, Job::Then then,
                          const Turn& turn) {
  const uint64_t deadline_ms = turn.now_ms + shared_.settings().request_timeout_ms;
  router_.Send({std::move(commands), {}, deadline_ms, 0, std::move(then)}, how, turn);
}

void Coordinator::Evict(const std::string& record_key, bool only_volatile, const Turn& turn) {
  const auto parts = SplitRecordKey(record_key);
  CHECK(parts.has_value());
  const std::string_view args[] = {EvictRow().name, parts->key, only_volatile ? "volatile" : "any"};
  const Consistency consistency;
  const Request request{
      .row = &EvictRow(), .args = args, .db = parts->db, .consistency = &consistency};
  std::string reply;
  Submitted at_once;
  if (own_copy_.Answer(request, KeysOf(*request.row, args), &reply, &at_once, turn)) {
    return node_.OnEvicted(record_key, reply.starts_with(":1"));
  }
  const auto hear = [this, record_key](JobResult&& result, const Turn&) {
    node_.OnEvicted(record_key, result.outcome == Outcome::kDone && result.reply.starts_with(":1"));
  };
  SendOwn(LocateCommand(node_.topology(), {request.row, args, request.db}), {}, hear, turn);
}

void Coordinator::Decide(const std::string& decision, const Turn& turn) {
  if (!SplitRecordKey(decision).has_value()) return;
  const std::optional<bool> known = shared_.decisions().Find(decision);
  if (known.has_value() || !shared_.settings().rules.ask_decisions) {
    return node_.OnVerdict({decision, known.value_or(false)}, turn);
  }
  if (HasExtraTime(decision, shared_.settings(), turn.time_ms)) return;
  if (!deciding_.insert(decision).second) return;
  // Without an answer whoever is still in doubt asks again.
  const auto hear = [this, decision](JobResult&& result, const Turn& then) {
    deciding_.erase(decision);
    if (const auto stands = result.Text()) node_.OnVerdict({decision, *stands == "done"}, then);
  };
  SendOwn(CommandOnRecord(node_.topology(), DecideRow(), decision, "dropped"),
          {.when_durable = true}, hear, turn);
}

void Coordinator::AgreeOn(const Topology& next, const Turn& turn) {
  const std::string bytes = next.Encode();
  const std::string_view args[] = {SucceedRow().name, "topology", bytes};
  const bool only_asks = next.epoch() == 0;
  const auto hear = [this, only_asks](JobResult&& result, const Turn& then) {
    const auto stands = Topology::Decode(result.Text().value_or(""));
    const auto known = stands.ok() ? std::optional(*stands) : std::nullopt;
    only_asks ? node_.OnToldAgreed(known, then) : node_.OnAgreed(known, then);
  };
  SendOwn(LocateCommand(node_.topology(), {&SucceedRow(), args, kOwnDatabase}),
          {.confirm = only_asks, .when_durable = true}, hear, turn);
}

void Coordinator::OnLinkDown(Peer peer, const Turn& turn) {
  router_.OnLinkDown(peer, turn);
  reader_.OnLinkDown(peer, turn);
}

void Coordinator::OnTick(const Turn& turn) {
  for (; !for_room_.empty() && !WaitsForRoom(for_room_.front().first, turn);
       for_room_.pop_front()) {
    RunForward(std::move(for_room_.front().first), for_room_.front().second, turn);
  }
  if (turn.view->topology().is_moving()) {
    const auto& nodes = turn.view->topology().nodes();
    for (size_t i = 0; i < nodes.size(); ++i) {
      if (nodes[i].is_leaving) leaving_ms_[turn.view->PeerOfNode(i)] = turn.now_ms;
    }
  }
  router_.OnTick(turn);
  reader_.OnTick(turn);
  waits_.OnTick(turn);
}

}  // namespace kindred
