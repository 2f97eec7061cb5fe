#include "hold/client_pause.h"

#include <algorithm>
#include <string>

#include "hold/previous_release.h"
#include "request/awaited_members.h"
#include "request/error_reply.h"

namespace kindred {

namespace {

HoldAsk HoldOfPause(const ClientPause& pause, uint64_t name, uint64_t time) {
  return {.name = name,
          .lease_ms =
              pause.timeout_ms ? std::clamp<uint64_t>(*pause.timeout_ms, 1, kClientPauseMsMax) : 0,
          .scope = pause.stops_all ? HoldScope::kPauseAll : HoldScope::kPauseWrites,
          .time = time};
}

void TakePause(Holds& holds, const HoldAsk& ask, const PauseOrigin& origin, const ClusterView& view,
               uint64_t now_ms) {
  if (ask.lease_ms == 0) return holds.EndPauses(ask.time, !origin.stays_here);
  holds.Set(ask, now_ms, now_ms + ask.lease_ms, view, origin);
}

}  // namespace

void ClientPause::TakeHere(Holds& holds, uint64_t time, const ClusterView& view,
                           uint64_t now_ms) const {
  TakePause(holds, HoldOfPause(*this, time, time), {connection, /*stays_here=*/true}, view, now_ms);
}

void BeginClientPause(Holder& holder, const ClientPause& pause, uint64_t id, const Turn& turn) {
  const HoldAsk ask =
      HoldOfPause(pause, holder.NewName(turn), holder.deps().clock.Name(turn.now_ms));
  const bool stays_here = pause.stays_here || HasPreviousRelease(*turn.view);
  TakePause(holder.deps().holds, ask, {pause.connection, stays_here}, *turn.view, turn.now_ms);
  holder.WakeLoops(turn);
  const uint64_t over_ms = turn.now_ms + pause.timeout_ms.value_or(kDrainMsMax);
  const auto answer = [pause, id, over_ms, &rules = holder.deps().settings.rules](
                          Tally<HoldTell>&& tally, const Turn& then) {
    // Once the pause is over, nothing has to have ended.
    const auto is_excused = [&](Peer peer) {
      return !then.view->IsMember(peer) ||
             (then.now_ms >= over_ms && Rounds::IsReachable(peer, *then.view));
    };
    std::erase_if(tally.missing, is_excused);
    tally.missing.insert(pause.missing.begin(), pause.missing.end());
    std::string reply = "+OK\r\n";
    if (!tally.missing.empty() && pause.timeout_ms.has_value() && !Sabotaged(rules.name_missing)) {
      reply = ErrorReply("TRYAGAIN writes may go on at " + ShortIdsOf(*then.view, tally.missing) +
                             ", which did not answer or has a command that still runs; the other "
                             "nodes are paused",
                         2);
    }
    then.out->replies.push_back({id, 0, std::move(reply)});
  };
  if (stays_here && !pause.timeout_ms.has_value()) return answer({}, turn);
  // A question after its end would begin the pause anew.
  const auto is_over = [over_ms](const auto&, const Turn& then) { return then.now_ms >= over_ms; };
  const RoundTerms terms{stays_here ? std::set{kSelf} : AllMembers(*turn.view),
                         turn.DeadlineMs(kDrainMsMax), turn.DeadlineMs(turn.timeout_ms)};
  holder.Ask(ask, {.terms = terms, .is_enough = is_over, .then = answer}, turn);
}

}  // namespace kindred
