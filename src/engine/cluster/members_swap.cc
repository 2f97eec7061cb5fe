// SWAPDB changes the map of databases, which is part of the topology (docs/internals/holds.md). It
// runs under a barrier whose decision is the vote on the next topology:
//
//   1. All members hold their clients' commands, and drain. A command that had begun would work on
//      the other database after the swap. If they do not drain, nothing is done.
//   2. They vote, and install the topology (members_change.cc).
//   3. The runner releases the holds when all have it.
//
// A node whose hold lapses proposes a successor that changes nothing. The vote then chooses either
// that, or the swap if it may have been chosen already. The node serves again when the members that
// it reaches have the outcome, too: they run its commands, which may name other databases.
#include <algorithm>
#include <memory>
#include <utility>

#include "base/number.h"
#include "cluster/members.h"
#include "hold/previous_release.h"
#include "request/awaited_members.h"
#include "store/keys.h"
#include "topology/planner.h"

namespace kindred {
namespace {

// So long a node leaves the vote to the runner, as two proposers may outbid each other.
constexpr uint64_t kLeftToRunnerMs = 500;

// "-CODE words\r\n" -> "words"
std::string WordsOfError(std::string_view reply) {
  reply.remove_prefix(std::min(reply.find(' ') + 1, reply.size()));
  return std::string(reply.substr(0, reply.find('\r')));
}

}  // namespace

// A member that had not heard of it would serve its clients from the other database.
void Members::StartSwap(const Joiner& asker, const std::vector<std::string>& words,
                        const Turn& turn) {
  const auto one = static_cast<uint64_t>(ParseInt64(words[1]).value_or(-1));
  const auto other = static_cast<uint64_t>(ParseInt64(words[2]).value_or(-1));
  if (std::max(one, other) >= kDatabases)
    return AnswerJoin(asker, {"there is no such database"}, turn);
  if (std::string why = WhyNotWithAll(*turn.view); !why.empty())
    return AnswerJoin(asker, ChangeFailure::Transient(std::move(why)), turn);
  running_ = {asker,
              PlanSwap(turn.topology(), static_cast<uint8_t>(one), static_cast<uint8_t>(other)),
              ++last_id_, UINT64_MAX, turn.view->epoch()};
  running_->barrier =
      std::make_shared<Barrier>(deps_.holder, Barrier::Terms{.scope = HoldScope::kSwap}, turn);
  const auto go_on = [this](JobResult&& refusal, const Turn& then) {
    refusal.failure ? EndJoin(ChangeFailure::Transient(WordsOfError(refusal.reply)), then)
                    : BeginAgreeing(then);
  };
  running_->barrier->Begin(go_on, turn);
}

// A member that has missed the topology holds until it has it.
void Members::EndSwap(const Running& swap, const Turn& turn) {
  const bool has_all = swap.awaited.empty();
  has_all ? swap.barrier->Release(turn) : swap.barrier->Leave();
  if (has_all || !HasPreviousRelease(*turn.view)) return AnswerJoin(swap.joiner, {}, turn);
  AnswerJoin(swap.joiner,
             {"the change is applied, so do not repeat it; a member has not answered, and will "
              "apply it when it is back"},
             turn);
}

void Members::LearnOutcomeOfSwap(const Turn& turn) {
  const std::optional<Holds::Hold>& hold = deps_.holder.lapsed_swap();
  if (!hold.has_value() || spreads_swap_) return;
  if (hold->ask.epoch >= turn.view->epoch()) {
    if (RunnerOf(*turn.view) == kSelf || turn.now_ms >= hold->lapsed_ms + kLeftToRunnerMs)
      VoteOnSwap(turn);
    return;
  }
  spreads_swap_ = true;
  const auto end = [this, name = hold->ask.name](auto&&, const Turn& then) {
    spreads_swap_ = false;
    deps_.holder.OnAsk(kSelf, kOwnLink, {.name = name}, then);
  };
  deps_.rounds.Begin<Installed>(
      {.terms = {OtherMembers(*turn.view), turn.DeadlineMs(turn.timeout_ms)},
       .question = Asking(Install{0, turn.topology().Encode()}),
       .then = end},
      turn);
}

// A runner of the previous release leaves no hold if it dies after the vote. The next change would
// find that out, but databases are not to be swapped days after a client has asked.
void Members::OnSecond(const Turn& turn) {
  const std::optional<Topology> accepted = vote_.Accepted(*turn.view);
  if (accepted.has_value() && accepted->databases() != turn.topology().databases() &&
      std::exchange(undecided_epoch_, turn.view->epoch()) == turn.view->epoch())
    VoteOnSwap(turn);
}

void Members::VoteOnSwap(const Turn& turn) {
  if (!running_.has_value() && AwaitedVoters(*turn.view).empty())
    StartByItself(PlanSwap(turn.topology(), 0, 0), turn);
}

}  // namespace kindred
