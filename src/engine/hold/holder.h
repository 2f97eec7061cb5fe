// A *hold* stops new commands of a scope at all nodes, waits until the running ones have ended
// (*drained*), and is released later. docs/internals/holds.md has the rules.
//
//     owner                               each member, and the owner itself
//       |--- HoldAsk name, lease, scope ---->|   again, until it has drained
//       |<-- HoldTell drained ---------------|
//       |--- HoldAsk name, no lease -------->|   the release
//
// The Holder is both sides of that. If the hold of a barrier (hold/barrier.h) lapses, it finds out
// the outcome before this node serves again. It also passes pauses on to nodes that return.
//
// Owned by its loop. Loop 0's looks after the leases.
#ifndef KINDRED_HOLD_HOLDER_H_
#define KINDRED_HOLD_HOLDER_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <set>

#include "loop/rounds.h"
#include "loop/waits.h"
#include "message/hold_messages.h"
#include "message/topology_messages.h"
#include "primary/primaries.h"
#include "replica/changes.h"
#include "replica/leases.h"
#include "request/holds.h"
#include "request/settings.h"
#include "routing/router.h"
#include "state/cluster_state.h"
#include "state/dot_clock.h"
#include "state/flush_watermarks.h"
#include "state/stripes.h"

namespace kindred {

inline constexpr uint64_t kHoldLeaseMsMax = 30'000;
inline constexpr uint64_t kClientPauseMsMax = uint64_t{1} << 60;

// The hold under which the view's topology is replaced. It is best effort, and soon lapses.
HoldAsk FreezeOf(const ClusterView& view);

class Holder {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    Store& store;
    Stripes& stripes;
    Primaries& primaries;
    DotClock& clock;
    ClusterState& cluster;
    const TimeoutExtension& timeout_extension;
    Leases& leases;
    Changes& changes;
    FlushWatermarks& flushes;
    Holds& holds;
    Waits& waits;
    Rounds& rounds;
    Router& router;
  };
  explicit Holder(const Deps& deps) : deps_(deps) {}

  const Deps& deps() const { return deps_; }

  // --- as an owner

  uint64_t NewName(const Turn& turn) const;
  // Of a barrier: long enough for heartbeats to spread what a dead owner has done.
  uint64_t LeaseMs(const Turn& turn) const;
  // Runs `round`, whose question this supplies. Only the answers of drained members count.
  void Ask(const HoldAsk& ask, Round<HoldTell> round, const Turn& turn);
  // Renews or ends it at all members that can be reached, without a round.
  void Tell(const HoldAsk& ask, const Turn& turn);
  // Holds commands at these members until the running ones have ended, or for a request timeout.
  void Drain(std::set<Peer> members, const Waits::Then& then, const Turn& turn);
  // The names of the holds that this loop's scripts wait for.
  std::set<uint64_t>& waiting_scripts() { return waiting_scripts_; }

  // --- as a member

  // A node that joins may be a member already, and not know it yet.
  static bool MayAsk(Peer from, const ClusterView& view) {
    return view.IsMember(from) || view.is_alone();
  }
  // `link` is 0 for a pause that comes with the answer to a heartbeat.
  void OnAsk(Peer from, LinkId link, const HoldAsk& ask, const Turn& turn);
  // See hold/previous_release.h.
  void OnPreviousForm(LinkId link, const Flush& flush, const Turn& turn);
  void OnPreviousForm(Peer from, LinkId link, const Freeze& freeze, const Turn& turn);
  void OnHeartbeat(LinkId link, const Turn& turn) const;
  void OnTick(const Turn& turn);
  // After a change of the holds.
  void WakeLoops(const Turn& turn) const;
  // A swap's hold that has lapsed. Its outcome is that of a vote, which Members finds out.
  const std::optional<Holds::Hold>& lapsed_swap() const { return lapsed_swap_; }

 private:
  // Begins or renews it. Nothing: it is refused.
  std::optional<Holds::Hold> Take(const HoldAsk& ask, const Turn& turn);
  HoldTell TellOf(const Holds::Hold& hold, const Turn& turn) const;
  void AnswerWhenDrained(uint64_t name, LinkId link,
                         const std::function<Message(const HoldTell&)>& answer, const Turn& turn);
  void Release(const HoldAsk& ask, const Turn& turn);
  bool IsFlushDrained(const Holds::Hold& hold, const Turn& turn) const;
  bool AreWritesOver(uint64_t clock) const;
  template <typename Test>
  bool IsAnyPrimary(const Test& test) const;
  void LearnOutcome(const HoldAsk& ask, const Turn& turn);

  const Deps deps_;
  std::set<uint64_t> waiting_scripts_;
  std::set<uint64_t> learning_;  // holds whose commit records are being asked for
  uint64_t learn_ms_ = 0;        // not before then, after a failure
  std::optional<Holds::Hold> lapsed_swap_;
  bool stops_primaries_ = false;
};

}  // namespace kindred

#endif  // KINDRED_HOLD_HOLDER_H_
