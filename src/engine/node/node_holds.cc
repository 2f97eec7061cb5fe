// How a loop follows the holds that stand at its node (request/holds.h): clients' commands wait,
// and so do the requests of fenced members.
#include <algorithm>
#include <string>
#include <utility>

#include "coordinator/coordinator.h"
#include "message/frame_messages.h"
#include "message/search_messages.h"
#include "node/node.h"

namespace kindred {
namespace {

constexpr std::string_view kBarrierInDoubt =
    "NOQUORUM the outcome of a flush, swap or script is in doubt; nothing was done";

// What the Coordinator, the Keyspace or the Flusher runs.
bool IsOnData(const Request& request) {
  if (request.row == nullptr) return true;
  const CommandRow& row = *request.row;
  if (row.kind == RowKind::kKeyspace) return Keyspace::Runs(row) || Flusher::Runs(row);
  return row.channel_use == 0 && (row.acl & kAclSearch) == 0 && !ScriptLibrary::Has(row);
}

uint16_t DbsOfRequest(const Request& request, const DatabaseMap& databases) {
  if (request.row != nullptr) return BitOfDb(databases.Stored(request.db));
  uint16_t dbs = 0;
  for (const Request::Command& each : request.commands) dbs |= BitOfDb(databases.Stored(each.db));
  for (const Request::Watch& each : request.watches) dbs |= BitOfDb(databases.Stored(each.db));
  return dbs;
}

bool IsPausedRequest(const Request& request, Scripts& scripts) {
  if (request.row != nullptr) return IsPausedAsWrite(*request.row, request.args, scripts);
  return std::ranges::any_of(request.commands, [&scripts](const Request::Command& each) {
    return IsPausedAsWrite(*each.row, each.args, scripts);
  });
}

// Commit records, which are of the internal database, have to stay within reach.
bool ReadsOrRunsOnKeys(const Message& message) {
  const auto is_of_clients = [](const Forward& forward) {
    return std::ranges::any_of(forward.commands,
                               [](const auto& each) { return each.db != kOwnDatabase; });
  };
  if (const auto* const ask = message.GetIf<Ask>())
    return !ask->items.empty() && DbOf(ask->items.front().key) != kOwnDatabase;
  if (message.Is<Forward>()) return is_of_clients(message.Get<Forward>());
  if (message.Is<Relayed<Forward>>()) return is_of_clients(message.Get<Relayed<Forward>>().message);
  return message
      .Is<AskFrame, ForwardFrame, StepAsk, LeaseAsk, ScanAsk, CountAsk, SearchAsk, StampAsk>();
}

}  // namespace

// A write that its session has let in before a pause may get here only after it. The rest of an
// EXEC that has itself begun the pause goes on, as in Redis.
std::optional<Submitted> Node::Hold(Request& request, std::string* reply, uint64_t now_ms) {
  const Rules& rules = shared_.settings().rules;
  const Holds& holds = shared_.holds();
  if (!IsOnData(request) || Sabotaged(rules.hold_clients)) return {};
  const uint16_t dbs = DbsOfRequest(request, view().topology().databases());
  const bool is_in_doubt = (dbs & holds.doubted_dbs()) != 0;
  if (is_in_doubt &&
      (request.consistency == nullptr || !request.consistency->IsRelaxed(view().replicas()))) {
    ReplyWriter(reply, request.protocol).Error(kBarrierInDoubt);
    return Submitted{.done = true, .failure = {FailureReason::kInDoubt}};
  }
  const bool is_stopped = !is_in_doubt && (stops_commands_ || (dbs & holds.flushed_dbs()) != 0);
  const bool is_paused = holds.IsPaused(now_ms) && !holds.HasPaused(request.connection) &&
                         IsPausedRequest(request, shared_.scripts()) &&
                         !Sabotaged(rules.hold_paused);
  if (!is_stopped && !is_paused && !held_.HasConnection(request.connection)) return {};
  if (request.id == 0) request.id = ids_.Next();
  held_.Add(request, now_ms);
  return Submitted{.id = request.id};
}

void Node::ReleaseHeld(uint64_t now_ms) {
  held_.Release(now_ms, [&](Request request, bool is_abandoned) {
    const uint64_t id = request.id;
    const bool is_compound = request.row == nullptr;
    // Nobody would get what it pops.
    if (is_abandoned && !is_compound && (request.row->flags & kFlagBlocking) != 0) return;
    std::string reply;
    const Submitted ran = is_compound ? SubmitCompound(std::move(request), &reply, now_ms)
                                      : Submit(std::move(request), &reply, now_ms);
    if (ran.done) {
      outbox_.replies.push_back({id, ran.after, std::move(reply), ran.lookups, ran.failure});
    } else if (is_abandoned) {
      Abandon(id);
    }
  });
}

// The commands that have waited start between two holds, or a series of scripts would starve them.
void Node::FollowHolds(uint64_t now_ms) {
  Holds& holds = shared_.holds();
  followed_ms_ = now_ms;
  const uint64_t changes = holds.changes();
  if (std::exchange(followed_changes_, changes) != changes) {
    stops_commands_ = holds.Binds(loop_);
    ReleaseHeld(now_ms);
  }
  const std::set<uint64_t>& scripts = holder_.waiting_scripts();
  Holds::Running running{.has_commands = coordinator_->client_requests() > scripts.size() ||
                                         keyspace_.has_clients() || !flusher_.idle(),
                         .has_jobs = pending() > 0,
                         .has_other_writes = !sweeper_.idle() || !evictor_.idle() ||
                                             members_.has_clients() || !roster_changes_.idle()};
  if (!scripts.empty()) running.first_script = *scripts.begin();
  const bool stops = holds.Follow(loop_, running, now_ms);
  if (std::exchange(stops_commands_, stops) && !stops) ReleaseHeld(now_ms);
}

// They wait until the hold ends, for as long as their sender does.
bool Node::Fence(Peer from, LinkId link, Message& message, const Turn& turn) {
  const uint64_t changes = shared_.holds().changes();
  if (link == 0 || from == kSelf || !ReadsOrRunsOnKeys(message) ||
      shared_.holds().FencedDbs(from) == 0 || Sabotaged(shared_.settings().rules.fence_reads))
    return false;
  fenced_.Keep({from, link, turn.DeadlineMs(turn.timeout_ms), std::move(message)}, changes);
  return true;
}

}  // namespace kindred
