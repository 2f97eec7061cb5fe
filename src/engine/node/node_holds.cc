// How clients' commands wait for a flush or a swap (request/database_holds.h), and for the global
// lock (loop/global_lock.h).
#include <string>
#include <utility>

#include "coordinator/coordinator.h"
#include "node/node.h"

namespace kindred {
namespace {

// What the Coordinator or the Keyspace runs.
bool IsOnData(const Request& request) {
  if (request.row == nullptr) return true;
  const CommandRow& row = *request.row;
  if (row.kind == RowKind::kKeyspace) return Keyspace::Runs(row);
  return row.channel_use == 0 && (row.acl & kAclSearch) == 0 && !ScriptLibrary::Has(row);
}

}  // namespace

bool Node::Holds(Request& request, uint64_t now_ms) {
  if (!IsOnData(request) || Sabotaged(shared_.settings().rules.hold_clients)) return false;
  if (request.id == 0) request.id = ids_.Next();
  return held_.TryAdd(request, view().topology().databases(), now_ms);
}

void Node::ReleaseHeld(uint64_t now_ms) {
  if (!held_.WantsRelease()) return;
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

// The commands that have waited start between two claims, or a series of scripts would starve them.
void Node::FollowGlobalLock(uint64_t now_ms) {
  if (!shared_.lock_table().Binds(loop_)) {
    held_.set_is_locked(false);
    ReleaseHeld(now_ms);
  }
  held_.set_is_locked(global_lock_.Follow(coordinator_->client_requests(), loop_));
}

void Node::TickHolds(uint64_t now_ms) {
  const uint64_t over_ms = now_ms - shared_.timeout_extension().MoreMs(now_ms);
  if (held_.is_locked() || global_lock_.WantsFollow()) {
    shared_.lock_table().Lapse(over_ms);
    FollowGlobalLock(now_ms);
  }
  DatabaseHolds& holds = shared_.flushes().holds();
  holds.Lapse(over_ms);
  ReleaseHeld(now_ms);
  if (holds.drains() && coordinator_->client_requests() == 0 && keyspace_.idle())
    holds.NoteDrained(loop_);
}

}  // namespace kindred
