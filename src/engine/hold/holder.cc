#include "hold/holder.h"

#include <algorithm>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "hold/previous_release.h"
#include "request/decision_key.h"
#include "request/internal_commands.h"
#include "request/locate.h"

namespace kindred {
namespace {

constexpr uint64_t kLeaseHeartbeats = 4;
constexpr uint64_t kFrozenMs = 300;
// After so many request timeouts without the outcome of a barrier, commands fail and do not wait.
constexpr uint64_t kTimeoutsUntilDoubt = 2;
constexpr uint64_t kLearnAgainMs = 50;

}  // namespace

// Its name is even, unlike a new one. Two runners of one epoch share it.
HoldAsk FreezeOf(const ClusterView& view) {
  return {.name = 2 * view.epoch(),
          .lease_ms = kFrozenMs + 4 * view.longest_round_trip_ms(),
          .scope = HoldScope::kTopology,
          .epoch = view.epoch()};
}

// --- as an owner

uint64_t Holder::NewName(const Turn& turn) const {
  return Hash64(std::to_string(deps_.clock.Name(turn.now_ms)), deps_.clock.actor()) | 1;
}

uint64_t Holder::LeaseMs(const Turn& turn) const {
  return kLeaseHeartbeats * deps_.settings.heartbeat_ms + turn.view->extra_timeout_ms();
}

void Holder::Ask(const HoldAsk& ask, Round<HoldTell> round, const Turn& turn) {
  round.terms.again_ms = deps_.settings.heartbeat_ms / 2;
  const Message form = FormOf(ask, *turn.view);
  if (!form.Is<HoldAsk>()) return AskInPreviousForm(deps_.rounds, form, std::move(round), turn);
  round.question = Asking(form.Get<HoldAsk>());
  round.counts = [also = std::move(round.counts)](Peer peer, const HoldTell& tell,
                                                  const Turn& then) {
    return (also == nullptr || also(peer, tell, then)) && tell.is_drained;
  };
  deps_.rounds.Begin(std::move(round), turn);
}

void Holder::Tell(const HoldAsk& ask, const Turn& turn) {
  const Message form = FormOf(ask, *turn.view);
  for (const Peer peer : OtherMembers(*turn.view)) {
    if (turn.view->link_up(peer)) turn.out->sends.push_back({peer, turn.loop, form});
  }
  OnAsk(kSelf, kOwnLink, ask, turn);
}

// With so high a name it also waits for scripts that wait for their own holds.
void Holder::Drain(std::set<Peer> members, const Waits::Then& then, const Turn& turn) {
  const uint64_t name = NewName(turn) | uint64_t{UINT32_MAX} << 32;
  const auto end = [this, name, then](auto&&, const Turn& later) {
    Tell({.name = name}, later);
    then(later);
  };
  const HoldAsk ask{name, turn.timeout_ms};
  if (members.contains(kSelf)) Take(ask, turn);
  Ask(ask, {.terms = {std::move(members), turn.DeadlineMs(turn.timeout_ms)}, .then = end}, turn);
}

// --- as a member

void Holder::OnAsk(Peer from, LinkId link, const HoldAsk& ask, const Turn& turn) {
  const bool is_pause = IsPause(ask.scope);
  if (!MayAsk(from, *turn.view) || (link == 0 && !is_pause) ||
      !deps_.clock.Hear(ask.time, turn.now_ms))
    return;
  HoldTell tell{.name = ask.name, .is_drained = true};
  uint64_t after = 0;
  if (ask.lease_ms == 0) {
    Release(ask, turn);
  } else if (const std::optional<Holds::Hold> hold = Take(ask, turn)) {
    tell = TellOf(*hold, turn);
    after = hold->stored;
  } else if (!is_pause) {
    return;
  } else if (const uint64_t time = deps_.holds.unpaused_everywhere(); ask.time <= time) {
    if (from != kSelf)  // It has missed the CLIENT UNPAUSE.
      turn.out->sends.push_back({from, turn.loop, HoldAsk{.scope = ask.scope, .time = time}});
  }
  tell.id = ask.id;
  if (ask.id != 0 && link != 0) turn.out->answers.push_back({link, after, tell});
}

void Holder::Release(const HoldAsk& ask, const Turn& turn) {
  if (IsPause(ask.scope)) {
    deps_.holds.EndPauses(ask.time, /*everywhere=*/true);
  } else {
    deps_.holds.End(ask.name);
  }
  WakeLoops(turn);
}

std::optional<Holds::Hold> Holder::Take(const HoldAsk& ask, const Turn& turn) {
  const bool is_of_topology = ask.scope == HoldScope::kTopology || ask.scope == HoldScope::kSwap;
  if (is_of_topology && ask.epoch < turn.view->epoch()) return {};
  const uint64_t lease_ms =
      std::min(ask.lease_ms, IsPause(ask.scope) ? kClientPauseMsMax : kHoldLeaseMsMax);
  const uint64_t changes = deps_.holds.changes();
  auto hold = deps_.holds.Set(ask, turn.arrived_ms, turn.arrived_ms + lease_ms, *turn.view);
  if (!hold.has_value()) return {};
  hold->ask.wants_quiet = ask.wants_quiet;
  if (deps_.holds.changes() != changes) WakeLoops(turn);
  if (ask.scope == HoldScope::kTopology && turn.loop == 0) {
    stops_primaries_ = true;
    deps_.cluster.SetPaused(true);
  }
  if (ask.scope == HoldScope::kFlush && hold->clock == 0) {
    // A loop that has not seen the hold names or takes its write before it unlocks the stripe.
    IsAnyPrimary([](Primary&) { return false; });
    hold->clock = deps_.clock.last();
    deps_.holds.NoteClock(ask.name, hold->clock);
  }
  return hold;
}

HoldTell Holder::TellOf(const Holds::Hold& hold, const Turn& turn) const {
  const auto is_writing = [](Primary& primary) { return !primary.IsAtRest(); };
  HoldTell tell{.name = hold.ask.name, .since_ms = hold.since_ms, .clock = hold.clock};
  if (hold.ask.scope == HoldScope::kTopology) {
    tell.is_drained = !IsAnyPrimary(is_writing);
  } else if (hold.ask.scope != HoldScope::kFlush) {
    tell.is_drained = hold.drained_loops.size() == deps_.settings.loops &&
                      !(hold.has_absent && IsAnyPrimary(is_writing));
  } else {
    tell.is_drained = IsFlushDrained(hold, turn);
    if (hold.ask.wants_quiet && AreWritesOver(hold.clock)) {
      const uint64_t quiet_ms = deps_.changes.missed_writes().QuietMs(turn.now_ms);
      tell.quiet_ms = static_cast<uint32_t>(std::min<uint64_t>(quiet_ms, UINT32_MAX));
    }
  }
  return tell;
}

// A write that the watermark overtakes is dead, and runs again, so it need not end. But a group
// that also writes another database, such as that of MOVE, would be left with an unknown outcome.
// That holds if both are flushed, too: its primary may learn of one watermark before the other.
bool Holder::IsFlushDrained(const Holds::Hold& hold, const Turn& turn) const {
  std::vector<Peer> absent;
  for (const Peer peer : OtherMembers(*turn.view)) {
    if (hold.has_absent && std::ranges::count(hold.present, peer) == 0) absent.push_back(peer);
  }
  const auto has_group_across = [&](Primary& primary) {
    return primary.HasGroupAcross(hold.ask.dbs) && !Sabotaged(deps_.settings.rules.drain_groups);
  };
  const bool awaits_quiet = hold.ask.wants_quiet && !AreWritesOver(hold.clock) &&
                            turn.now_ms < hold.since_ms + deps_.settings.heartbeat_ms;
  return !awaits_quiet && !IsAnyPrimary(has_group_across) &&
         (deps_.leases.ReadersOf(absent, turn.steady_us).empty() ||
          Sabotaged(deps_.settings.rules.far_leases));
}

// The watermark covers the writes up to `clock` that another loop has named and not sent yet.
bool Holder::AreWritesOver(uint64_t clock) const {
  return deps_.clock.decided(deps_.store.durable()).below > clock && deps_.changes.AreAllOver();
}

template <typename Test>
bool Holder::IsAnyPrimary(const Test& test) const {
  for (uint32_t index = 0; index < deps_.stripes.size(); ++index) {
    const std::lock_guard lock(deps_.stripes[index].mutex());
    if (test(deps_.primaries[index])) return true;
  }
  return false;
}

// A node that returns serves no client before a majority has answered its heartbeats
// (roster/roster_doubt.h), so it hears of the pause in time.
void Holder::OnHeartbeat(LinkId link, const Turn& turn) const {
  if (!deps_.holds.IsPaused(turn.now_ms) || HasPreviousRelease(*turn.view) ||
      Sabotaged(deps_.settings.rules.spread_pauses))
    return;
  for (const Holds::Hold& hold : deps_.holds.All()) {
    if (!IsPause(hold.ask.scope) || hold.origin.stays_here || hold.until_ms <= turn.now_ms)
      continue;
    turn.out->answers.push_back({link, 0,
                                 HoldAsk{.name = hold.ask.name,
                                         .lease_ms = hold.until_ms - turn.now_ms,
                                         .scope = hold.ask.scope,
                                         .time = hold.ask.time}});
  }
}

void Holder::OnTick(const Turn& turn) {
  if (turn.loop != 0 || (deps_.holds.empty() && !stops_primaries_ && !lapsed_swap_)) return;
  const uint64_t over_ms = turn.now_ms - deps_.timeout_extension.MoreMs(turn.now_ms);
  const uint64_t doubt_ms = kTimeoutsUntilDoubt * turn.timeout_ms + turn.view->extra_timeout_ms();
  const uint64_t changes = deps_.holds.changes();
  lapsed_swap_.reset();
  for (const Holds::Hold& hold : deps_.holds.Lapse(turn.now_ms, over_ms, doubt_ms)) {
    if (hold.ask.scope == HoldScope::kSwap) {
      lapsed_swap_ = hold;
    } else if (turn.now_ms >= learn_ms_ && learning_.insert(hold.ask.name).second) {
      LearnOutcome(hold.ask, turn);
    }
  }
  bool stops_primaries = false;
  for (const Holds::Hold& hold : deps_.holds.All()) {
    if (hold.ask.scope != HoldScope::kTopology) continue;
    if (hold.ask.epoch < turn.view->epoch()) deps_.holds.End(hold.ask.name);
    stops_primaries = stops_primaries || hold.ask.epoch >= turn.view->epoch();
  }
  if (std::exchange(stops_primaries_, stops_primaries) && !stops_primaries)
    deps_.cluster.SetPaused(false);
  if (deps_.holds.changes() != changes) WakeLoops(turn);
}

// Writes "dropped" unless the commit record exists, and follows what stands.
void Holder::LearnOutcome(const HoldAsk& ask, const Turn& turn) {
  if (!SplitRecordKey(ask.decision).has_value()) {
    learning_.erase(ask.name);
    return deps_.holds.End(ask.name);
  }
  const auto hear = [this, ask](JobResult&& result, const Turn& then) {
    learning_.erase(ask.name);
    learn_ms_ = then.now_ms + kLearnAgainMs;
    const std::optional<std::string> stands = result.Text();
    if (!stands.has_value()) return;
    const uint64_t watermark = WatermarkOfDecision(*stands);
    if (!deps_.clock.MayHear(watermark, then.now_ms)) return;
    for (uint8_t db = 0; db < kDatabases; ++db) {
      if ((ask.dbs & BitOfDb(db)) != 0) deps_.flushes.Learn(db, watermark, then);
    }
    learn_ms_ = 0;
    Release({.name = ask.name}, then);
  };
  deps_.router.SendOwn(CommandOnRecord(turn.topology(), DecideRow(), ask.decision, "dropped"),
                       {.when_durable = true}, hear, turn);
}

// An idle loop ticks seldom. It follows the holds at the end of any turn.
void Holder::WakeLoops(const Turn& turn) const {
  for (uint32_t loop = 0; loop < deps_.settings.loops; ++loop) turn.RunOn(loop, [](const Turn&) {});
}

}  // namespace kindred
