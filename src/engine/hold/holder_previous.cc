// How a node holds for a member that runs the previous release (hold/previous_release.h).
#include <algorithm>
#include <functional>

#include "hold/holder.h"
#include "hold/previous_release.h"

namespace kindred {

void Holder::OnPreviousForm(LinkId link, const Flush& flush, const Turn& turn) {
  HoldAsk ask{flush.hold, LeaseMs(turn), 0, HoldScope::kFlush, flush.dbs};
  for (const Peer peer : turn.view->members()) {
    const uint64_t number = turn.view->NumberOf(peer);
    if (std::ranges::count(flush.absent, number) == 0) ask.present.push_back(number);
  }
  Take(ask, turn);
  const auto answer = [id = flush.id](const HoldTell& tell) { return Flushed{id, tell.clock}; };
  if (flush.id != 0) AnswerWhenDrained(ask.name, link, answer, turn);
}

void Holder::OnPreviousForm(Peer from, LinkId link, const Freeze& freeze, const Turn& turn) {
  if (!MayAsk(from, *turn.view)) return;
  if (freeze.resumes) return deps_.holds.End(kNameOfPreviousSwap);
  const uint64_t epoch = turn.view->epoch();
  const HoldAsk ask =
      freeze.drains ? HoldAsk{kNameOfPreviousSwap, LeaseMs(turn)} : FreezeOf(*turn.view);
  Take(ask, turn);
  const auto answer = [epoch, id = freeze.id](const HoldTell&) { return Frozen{id, epoch}; };
  AnswerWhenDrained(ask.name, link, answer, turn);
}

void Holder::AnswerWhenDrained(uint64_t name, LinkId link,
                               const std::function<Message(const HoldTell&)>& answer,
                               const Turn& turn) {
  const auto hold = deps_.holds.Find(name);
  if (!hold.has_value()) return;
  const HoldTell tell = TellOf(*hold, turn);
  if (tell.is_drained) return turn.out->answers.push_back({link, 0, answer(tell)});
  deps_.waits.UntilTick(
      [=, this](const Turn& then) { AnswerWhenDrained(name, link, answer, then); });
}

}  // namespace kindred
