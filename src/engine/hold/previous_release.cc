#include "hold/previous_release.h"

#include <algorithm>
#include <utility>

#include "message/topology_messages.h"

namespace kindred {
namespace {

HoldTell AsHoldTell(const Flushed& flushed) { return {.is_drained = true, .clock = flushed.clock}; }
HoldTell AsHoldTell(const Frozen&) { return {.is_drained = true}; }

template <typename Answer, typename Question>
void AskFor(Rounds& rounds, const Question& question, Round<HoldTell> round, const Turn& turn) {
  const auto convert = [](const Tally<Answer>& tally) {
    Tally<HoldTell> converted{{}, tally.missing};
    for (const auto& [peer, answer] : tally.answers) converted.answers[peer] = AsHoldTell(answer);
    return converted;
  };
  Round<Answer> its{std::move(round.terms), Asking(question)};
  its.is_enough = [=, is_enough = round.is_enough](const Tally<Answer>& tally, const Turn& then) {
    return is_enough != nullptr && is_enough(convert(tally), then);
  };
  its.then = [=, end = round.then](Tally<Answer>&& tally, const Turn& then) {
    end(convert(tally), then);
  };
  rounds.Begin(std::move(its), turn);
}

}  // namespace

Message FormOf(const HoldAsk& ask, const ClusterView& view) {
  if (!HasPreviousRelease(view) || IsPause(ask.scope)) return ask;
  if (ask.scope == HoldScope::kTopology) return Freeze{.pauses = true};
  if (ask.scope != HoldScope::kFlush) return HoldAsk{ask.name, ask.lease_ms};
  Flush flush{.dbs = ask.dbs, .hold = ask.name, .begins_hold = ask.lease_ms != 0};
  for (const Peer peer : view.members()) {
    if (flush.begins_hold && std::ranges::count(ask.present, view.NumberOf(peer)) == 0)
      flush.absent.push_back(view.NumberOf(peer));
  }
  return flush;
}

void AskInPreviousForm(Rounds& rounds, const Message& form, Round<HoldTell> round,
                       const Turn& turn) {
  form.Is<Flush>() ? AskFor<Flushed>(rounds, form.Get<Flush>(), std::move(round), turn)
                   : AskFor<Frozen>(rounds, form.Get<Freeze>(), std::move(round), turn);
}

}  // namespace kindred
