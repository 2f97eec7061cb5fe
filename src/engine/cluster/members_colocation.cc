// How the cluster changes which keys share a slot (topology/colocation.h) while clients read and
// write. What is stored does not move, so no key may be *displaced*: have another slot by the new
// patterns. It takes three epochs, which come like all others (members_change.cc):
//
//   1. The old patterns apply, the new ones are known, and writes of displaced keys are blocked
//      (ClusterState::IsDisplaced). Each member drains such writes, scans its store, and reports to
//      the runner (cluster/displaced_keys.h). If a member has such a key or is unreachable, the
//      change is aborted.
//   2. The new patterns apply. Displaced keys stay blocked: a majority may have missed this epoch,
//      and would look for them in their old slots.
//   3. No such majority is left, and the old patterns are dropped.
//
// A member reports only after the epoch is durable. So the change survives crashes, and the next
// runner completes it.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/quoted.h"
#include "cluster/members.h"
#include "fmt/format.h"
#include "replica/stored_entries.h"
#include "store/keys.h"
#include "topology/planner.h"

namespace kindred {
namespace {

constexpr uint64_t kToldMs = 20;  // so often members tell what they have found
constexpr size_t kShownBytesMax = 200;

std::string IsInTheWay(std::string_view record_key, const Topology& topology) {
  const auto fields = SplitRecordKey(record_key);
  if (!fields.has_value()) return "a member has a key that would get another slot";
  const std::string_view key = OwnerOf(fields->key, fields->db);
  return fmt::format(
      "key {}{} of database {} would get another slot, and stored keys cannot change slots",
      Quoted(key.substr(0, kShownBytesMax)), key.size() > kShownBytesMax ? "..." : "",
      topology.databases().Named(DbOf(record_key)));
}

}  // namespace

void Members::StartColocation(const Joiner& asker, Colocation colocation, const Turn& turn) {
  const Topology& topology = turn.view->topology();
  if (std::string why = WhyNotWithAll(*turn.view); !why.empty()) {
    return AnswerJoin(asker, ChangeFailure::Transient(std::move(why)), turn);
  }
  if (colocation == topology.colocation()) return AnswerJoin(asker, {}, turn);
  StartChange(asker, PlanColocation(topology, std::move(colocation)), turn);
}

// What each member does, and what the runner does.
void Members::TickColocation(const Turn& turn) {
  if (turn.loop != 0) return;
  displaced_keys_.OnTick(turn);
  const ClusterView& view = *turn.view;
  const auto& change = view.topology().colocation_change();
  if (!change.has_value()) return AnswerColocation(turn);
  if (running_.has_value() || turn.now_ms < look_at_moves_ms_) return;
  look_at_moves_ms_ = turn.now_ms + kToldMs;
  const Peer runner = RunnerOf(view);
  if (auto found = displaced_keys_.FoundBy(view.epoch())) {
    Filled told{view.epoch(), *std::move(found)};
    if (runner != kSelf) turn.out->sends.push_back({runner, turn.loop, told});
    filled_[kSelf] = std::move(told);
  }
  if (runner != kSelf) return;
  change->has_held ? EndColocation(turn) : GoOnWithColocation(turn);
}

bool Members::HasLooked(Peer peer, const ClusterView& view) const {
  const auto told = filled_.find(peer);
  return told != filled_.end() && told->second.epoch == view.epoch();
}

void Members::GoOnWithColocation(const Turn& turn) {
  const ClusterView& view = *turn.view;
  moved_ms_ = 0;
  bool is_open = false;
  ChangeFailure failure;
  for (Peer peer : view.members()) {
    const bool has_looked = HasLooked(peer, view);
    const std::string displaced = has_looked ? filled_[peer].displaced : std::string();
    is_open = is_open || !has_looked;
    if (!displaced.empty()) {
      failure = {IsInTheWay(displaced, view.topology())};
    } else if (!view.link_up(peer) && failure.why.empty()) {
      failure = ChangeFailure::Transient(std::string(kMemberIsDown));
    }
  }
  if (failure.why.empty() && is_open) return;
  if (colocating_.has_value()) colocating_->failure = failure;
  StartByItself(
      failure.why.empty() ? PlanColocated(view.topology()) : PlanColocationEnd(view.topology()),
      turn);
}

// Reachable members report in a moment; the others need not, unless they form a majority.
void Members::EndColocation(const Turn& turn) {
  const ClusterView& view = *turn.view;
  std::vector<Peer> told;
  bool is_open = false;
  for (Peer peer : view.members()) {
    const bool has_looked = HasLooked(peer, view);
    if (has_looked) told.push_back(peer);
    is_open = is_open || (!has_looked && view.link_up(peer));
  }
  for (uint32_t vnode = 0; !is_open && vnode < view.topology().vnode_count(); ++vnode) {
    is_open = !view.ReplicasOf(vnode).MeetsEachMajority(told);
  }
  if (!is_open) return StartWhenLeasesHaveEnded(PlanColocationEnd(view.topology()), turn);
  moved_ms_ = 0;
}

// Sends the outcome to the requester. The turn may not know yet that it has begun.
void Members::AnswerColocation(const Turn& turn) {
  if (!colocating_.has_value() || turn.view->epoch() <= colocating_->epoch) return;
  Colocating ended = *std::exchange(colocating_, std::nullopt);
  const bool holds = turn.view->topology().colocation() == ended.wanted;
  if (!holds && ended.failure.why.empty())
    return AnswerJoin(ended.asker, ChangeFailure::Transient("the change was aborted"), turn);
  AnswerJoin(ended.asker, holds ? ChangeFailure() : std::move(ended.failure), turn);
}

}  // namespace kindred
