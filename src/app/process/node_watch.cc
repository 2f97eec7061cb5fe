#include "process/node_watch.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/upgrade.h"
#include "maintenance/scrubber.h"
#include "process/succession.h"
#include "request/redundancy.h"
#include "system/log.h"
#include "system/wall_clock.h"
#include "topology/moves.h"
#include "topology/recovery_plan.h"

namespace kindred {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kWatchEvery(200);
// Where writes may fill the disk before the next look.
constexpr milliseconds kLookOftenEvery(20);
constexpr uint64_t kNearlyFullBytes = 256u << 20;
// How often the log is told how far a node is that is being filled, and of hints.
constexpr std::chrono::seconds kTellEvery(10);
// How often what was deleted is looked after while the disk is full.
constexpr std::chrono::seconds kTidyUpEvery(5);
// By then a node that has met damage in the same moment has said so.
constexpr std::chrono::seconds kSucceedAfter(2);
// By then a node that has joined or returned has heard whether the cluster is finalized.
constexpr std::chrono::seconds kTellUpgradeAfter(2);
constexpr std::chrono::hours kTellUpgradeEvery(24);

void ReportWallClock(ClusterState& cluster) {
  const auto offset_ms = static_cast<uint64_t>(WallClockOffsetMs());
  const uint64_t now_ms = SteadyTimeMs();
  cluster.OnWallClock(now_ms + offset_ms, now_ms);
}

}  // namespace

NodeWatch::NodeWatch(Shared& shared, RocksStore& store, uint64_t boot_sequence)
    : shared_(shared), store_(store), boot_sequence_(boot_sequence) {
  ReportWallClock(shared_.cluster());
  shared_.disk().set_failed(disk_failed());
  shared_.disk().set_full(store_.RoomBytes() == 0);
}

void NodeWatch::Look() {
  CheckFilling();
  CheckPeers();
  CheckLinks();
  CheckDead();
  CheckChange();
  CheckUpgrade();
  CheckHints();
  CheckDisk();
  CheckDamage();
  CheckDigests();
  CheckSpace();
  CheckClock();
}

milliseconds NodeWatch::pause() const { return is_nearly_full_ ? kLookOftenEvery : kWatchEvery; }

void NodeWatch::CheckUpgrade() {
  const uint8_t format = shared_.cluster().data_format();
  const bool was_finalized = std::exchange(is_finalized_, format >= kFormatAfterFinalize);
  if (is_finalized_) {
    if (!was_finalized)
      Log(LogLevel::kNotice, "the cluster is finalized at data format {}", format);
    return;
  }
  const auto now = Clock::now();
  if (was_finalized) tell_upgrade_at_ = now + kTellUpgradeAfter;
  if (now < tell_upgrade_at_) return;
  tell_upgrade_at_ = now + kTellUpgradeEvery;
  Log(LogLevel::kNotice,
      "the upgrade is not finalized; when no node is to go back to an earlier release, run "
      "`kindred finalize`, which enables {}",
      FinalizeEnables(format));
}

void NodeWatch::CheckFilling() {
  const auto view = shared_.cluster().view();
  const uint64_t filled = shared_.cluster().filled_epoch();
  const uint64_t keys = shared_.counters().filled_keys();
  if (!view->has_to_fill() || filled == view->epoch()) {
    tell_filling_at_ = {};
    // A fill can begin and end between two looks, and one that is cancelled does not end.
    if (std::exchange(filled_epoch_, filled) == filled) return;
    return Log(LogLevel::kNotice,
               "filled: {} keys were copied from the other nodes, and this node now counts towards "
               "quorums",
               keys);
  }
  const auto now = Clock::now();
  if (now < tell_filling_at_) return;
  tell_filling_at_ = now + kTellEvery;
  Log(LogLevel::kNotice, "filling: {} comparisons of a vnode with a replica left, {} keys copied",
      shared_.counters().vnodes_to_compare(), keys);
}

void NodeWatch::CheckDigests() {
  const uint64_t wrong = shared_.counters().wrong_digests();
  const uint64_t before = std::exchange(wrong_digests_, wrong);
  if (wrong == before) return;
  Log(LogLevel::kWarning,
      "scrubbing: the records of {} slots did not match their stored digests; they are compared "
      "with the other replicas",
      wrong - before);
}

// A member that has not been heard of yet is not suspect: its link may still be coming up.
void NodeWatch::CheckPeers() {
  const auto view = shared_.cluster().view();
  auto before = std::exchange(health_, {});
  std::set<std::string> dead;
  for (const KnownNode& known : shared_.known_nodes().all()) {
    if (known.is_dead) dead.insert(known.id);
  }
  // Gossip tells of a new member only with its next round.
  for (const Peer peer : view->members()) {
    if (peer == kSelf) continue;
    const NodeInfo& node = view->topology().nodes()[view->NodeIndexOf(peer)];
    const PeerHealth was = before[node.id];
    PeerHealth& is = health_[node.id] = was;
    const auto tell = [&](LogLevel level, std::string_view what) {
      if (is != was)
        Log(level, "node {} at {}:{} is {}", node.id.substr(0, 8), node.host, node.peer_port, what);
    };
    if (view->responds(peer) || view->IsRelayed(peer)) {
      is = PeerHealth::kAlive;
      if (was != PeerHealth::kUnseen) tell(LogLevel::kNotice, "alive again");
    } else if (dead.contains(node.id)) {
      is = PeerHealth::kDead;
      tell(LogLevel::kWarning, "dead: no member has heard of it");
    } else if (was == PeerHealth::kAlive) {
      is = PeerHealth::kSuspect;
      tell(LogLevel::kWarning, "suspect: it does not answer this node");
    }
  }
}

void NodeWatch::CheckLinks() {
  const auto view = shared_.cluster().view();
  const auto name_of = [&](Peer peer) {
    return shared_.cluster().IdOf(peer).value_or("?").substr(0, 8);
  };
  const std::set<Peer> before = std::exchange(relayed_, {});
  for (const ClusterView::Cut& cut : view->cuts()) {
    if (cut.relay == kSelf || !relayed_.insert(cut.to).second || before.contains(cut.to)) continue;
    Log(LogLevel::kWarning,
        "the link to {} is down or very slow, but {} reaches it: requests go around the link",
        name_of(cut.to), name_of(cut.relay));
  }
  for (Peer peer : before) {
    if (relayed_.contains(peer) || !view->alive(peer)) continue;
    Log(LogLevel::kNotice, "the link to {} is used again", name_of(peer));
  }
}

void NodeWatch::CheckDead() {
  const auto view = shared_.cluster().view();
  if (std::exchange(epoch_, view->epoch()) == view->epoch()) return;
  for (const KnownNode& node : shared_.known_nodes().all()) {
    const auto index = view->topology().IndexOf(node.id);
    if (!node.is_dead || !index.has_value() || !view->topology().nodes()[*index].is_leaving)
      continue;
    Log(LogLevel::kWarning,
        "node {} is dead and is being removed: its keys are copied from the other replicas",
        node.id.substr(0, 8));
  }
}

void NodeWatch::CheckChange() {
  const auto view = shared_.cluster().view();
  const auto before = std::exchange(last_view_, view);
  if (before == nullptr || before->epoch() == view->epoch()) return;
  const Topology &was = before->topology(), &is = view->topology();
  if (is.epoch() >= was.epoch() + kRecoverySkippedEpochs) {
    Log(LogLevel::kWarning, "a forced recovery has left {} nodes", is.nodes().size());
  } else if (const auto undone = PlanCancel(was); undone.ok() && IsSameButEpoch(is, *undone)) {
    Log(LogLevel::kWarning, "the change of epoch {} was cancelled{}", was.epoch(),
        RedundancyOf(*before).blocked_by_move > 0 ? ", as it left some vnodes without a majority"
                                                  : "");
  }
}

// What was refused for want of room was not acknowledged, or somebody else has it.
void NodeWatch::CheckHints() {
  const uint64_t refused = shared_.hints().refused(), given_up = shared_.hints().given_up();
  const bool is_new = refused != hints_refused_ || given_up != hints_given_up_;
  if (!is_new || Clock::now() < tell_hints_at_) return;
  tell_hints_at_ = Clock::now() + kTellEvery;
  Log(LogLevel::kWarning,
      "{} hints for unreachable nodes were refused (hint-max-bytes), and {} expired (hint-window)",
      refused - hints_refused_, given_up - hints_given_up_);
  hints_refused_ = refused;
  hints_given_up_ = given_up;
}

// The log was told when it began to fail.
void NodeWatch::CheckDisk() {
  const bool failed = disk_failed();
  if (failed == shared_.disk().failed()) return;
  shared_.disk().set_failed(failed);
  if (!failed) Log(LogLevel::kWarning, "the disk has recovered");
}

void NodeWatch::CheckDamage() {
  const bool is_damaged = store_.is_damaged();
  if (is_damaged && !shared_.cluster().view()->has_single_copies() &&
      !std::exchange(has_stored_damage_, true))
    store_.Commit(ScrubAtNextStartBatch());
  const absl::Status may =
      is_damaged ? CheckMayBeSucceeded(shared_, store_.dir()) : absl::OkStatus();
  succeed_at_ = is_damaged && may.ok() ? std::min(succeed_at_, Clock::now() + kSucceedAfter)
                                       : Clock::time_point::max();
  if (may.code() != std::exchange(no_successor_, may).code() && !may.ok()) LogNoSuccessor(may);
}

// Deletions give no room back before they have left memory.
void NodeWatch::CheckSpace() {
  const uint64_t room = store_.RoomBytes();
  is_nearly_full_ = room < kNearlyFullBytes;
  if ((room == 0) != shared_.disk().full()) {
    shared_.disk().set_full(room == 0);
    Log(LogLevel::kWarning, "{}",
        room == 0 ? "the disk is full: only deletions are accepted until space is freed"
                  : "the disk has free space again");
    tidied_up_to_ = store_.last_sequence();
  }
  if (room > 0 || store_.last_sequence() == tidied_up_to_ || Clock::now() < tidy_up_at_) return;
  tidied_up_to_ = store_.last_sequence();
  tidy_up_at_ = Clock::now() + kTidyUpEvery;
  store_.FreeDeleted();
}

void NodeWatch::CheckClock() {
  ReportWallClock(shared_.cluster());
  const ClusterTime::OwnClock clock = shared_.time().own_clock();
  if (clock.state == std::exchange(clock_state_, clock.state)) return;
  switch (clock.state) {
    case ClusterClock::State::kRight:
      return Log(LogLevel::kWarning, "the clock is correct again");
    case ClusterClock::State::kOff:
      return Log(LogLevel::kWarning,
                 "the clock is off, {} s {} the other nodes': this node is excluded from quorums "
                 "until it is corrected",
                 (std::abs(clock.off_ms) + 500) / 1000, clock.off_ms > 0 ? "ahead of" : "behind");
    case ClusterClock::State::kWaits:
      return Log(LogLevel::kWarning,
                 "a wrong clock made this node use timestamps in the future: it is excluded from "
                 "quorums until that time");
  }
}

}  // namespace kindred
