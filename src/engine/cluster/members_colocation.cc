// How the cluster changes which keys share a slot (topology/colocation.h) while clients read and
// write. What is stored does not move, so no key may be *displaced*: have another slot by the new
// patterns. It takes three epochs, which come like all others (members_change.cc):
//
//   1. The old patterns hold, the new ones are known, and nobody writes a displaced key any more
//      (ClusterState::IsDisplaced). Each member lets such writes end that had begun, looks through
//      what it stores, and tells the runner (cluster/displaced_keys.h). If one has such a key, or
//      cannot be reached, so that nobody knows what it has, the old patterns stay.
//   2. Nobody has one, and the new patterns hold. Nobody writes displaced keys yet: a majority may
//      have missed this epoch, and would not find there what is written by it.
//   3. There is no such majority. Only the new patterns are left.
//
// Each epoch is on the members' disks before they tell anything, so whoever dies goes on with it,
// and whoever runs joins then brings it to its end.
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
  const auto parts = SplitRecordKey(record_key);
  if (!parts.has_value()) return "a member has a key that would get another slot";
  const std::string_view key = OwnerOf(parts->key, parts->db);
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

// Each member's part, and the runner's.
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
  std::string why_not;
  for (Peer peer : view.members()) {
    const bool has_looked = HasLooked(peer, view);
    const std::string displaced = has_looked ? filled_[peer].displaced : std::string();
    is_open = is_open || !has_looked;
    if (!displaced.empty()) {
      why_not = IsInTheWay(displaced, view.topology());
    } else if (!view.link_up(peer) && why_not.empty()) {
      why_not = ChangeFailure::Transient(std::string(kMemberIsDown)).Text();
    }
  }
  if (why_not.empty() && is_open) return;
  if (colocating_.has_value()) colocating_->why_not = why_not;
  StartByItself(
      why_not.empty() ? PlanColocated(view.topology()) : PlanColocationEnd(view.topology()), turn);
}

// Who can be reached tells in a moment; the others need not, if no majority is left to them.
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

// Who wanted it hears what has come of it. The turn may not know yet that it has begun.
void Members::AnswerColocation(const Turn& turn) {
  if (!colocating_.has_value() || turn.view->epoch() <= colocating_->epoch) return;
  Colocating ended = *std::exchange(colocating_, std::nullopt);
  const bool holds = turn.view->topology().colocation() == ended.wanted;
  if (!holds && ended.why_not.empty())
    return AnswerJoin(ended.asker, ChangeFailure::Transient("the change was aborted"), turn);
  AnswerJoin(ended.asker, {holds ? std::string() : std::move(ended.why_not)}, turn);
}

}  // namespace kindred
