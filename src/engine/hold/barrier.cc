#include "hold/barrier.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "hold/previous_release.h"
#include "request/awaited_members.h"
#include "request/error_reply.h"

namespace kindred {
namespace {

// A script may run for long before it commits.
constexpr uint64_t kScriptDecidesMs = 3'600'000;

JobResult TryAgain(const std::string& why) {
  return {.outcome = Outcome::kRefused,
          .reply = ErrorReply("TRYAGAIN " + why + "; nothing was done", 2),
          .failure = {FailureReason::kContended}};
}

}  // namespace

bool IsMajorityEverywhere(const std::set<Peer>& peers, const ClusterView& view) {
  const std::vector<Peer> who(peers.begin(), peers.end());
  for (uint32_t vnode = 0; vnode < view.topology().vnode_count(); ++vnode) {
    if (!view.ReplicasOf(vnode).IsMajority(who)) return false;
  }
  return true;
}

Barrier::Barrier(Holder& holder, const Terms& terms, const Turn& turn)
    : holder_(holder),
      terms_(terms),
      ask_{.name = holder.NewName(turn),
           .lease_ms = holder.LeaseMs(turn) << terms.lapses,
           .scope = terms.scope,
           .dbs = terms.dbs,
           .wants_quiet = terms.wants_quiet},
      present_(AllMembers(*turn.view)),
      drains_since_ms_(turn.now_ms),
      renewed_ms_(turn.now_ms) {
  if (turn.view->is_alone()) ask_.lease_ms = kHoldLeaseMsMax;
  if (turn.view->is_alone() || HasPreviousRelease(*turn.view)) {
    if (terms.scope == HoldScope::kSwap) ask_ = {kNameOfPreviousSwap, ask_.lease_ms};
  } else if (terms.scope == HoldScope::kSwap) {
    ask_.epoch = turn.view->epoch();
  } else {
    const uint64_t ms =
        terms.scope == HoldScope::kScript ? kScriptDecidesMs : holder.deps().settings.decide_ms;
    ask_.decision = NewDecisionKey(holder.deps().clock, turn.time_ms + ms, turn);
  }
}

void Barrier::Begin(Job::Then then, const Turn& turn) {
  const auto self = shared_from_this();  // `then` may run at once
  then_ = std::move(then);
  if (terms_.scope == HoldScope::kScript) holder_.waiting_scripts().insert(ask_.name);
  AskPresent(turn);
  Renew(turn);
}

void Barrier::AskPresent(const Turn& turn) {
  const auto self = shared_from_this();
  const bool is_swap = terms_.scope == HoldScope::kSwap;
  ask_.present.clear();
  for (const Peer peer : present_) {
    if (!is_swap && turn.view->IsMember(peer)) ask_.present.push_back(turn.view->NumberOf(peer));
  }
  asked_ms_ = turn.now_ms;
  round_ = holder_.deps().rounds.NewId();
  holder_.Ask(ask_,
              {.terms = {.peers = present_, .id = round_},
               .counts =
                   [this](Peer peer, const HoldTell&, const Turn&) {
                     heard_.insert(peer);
                     return true;
                   },
               .is_enough = std::bind_front(&Barrier::IsTooLate, this),
               .then = std::bind_front(&Barrier::OnTally, self)},
              turn);
}

// The time that a script waits for its turn does not count.
bool Barrier::IsTooLate(const Tally<HoldTell>& tally, const Turn& turn) {
  for (const auto& [peer, answer] : tally.answers) heard_.insert(peer);
  if (terms_.scope == HoldScope::kScript && !holder_.deps().holds.IsFirstScript(ask_.name))
    drains_since_ms_ = turn.now_ms;
  return !tally.missing.empty() || !LateMembers(turn).empty() ||
         turn.now_ms >= drains_since_ms_ + kDrainMsMax + turn.view->extra_timeout_ms();
}

// Those that are alive, and cannot store the hold. A script needs the primaries among them.
std::set<Peer> Barrier::LateMembers(const Turn& turn) const {
  if (terms_.scope == HoldScope::kSwap || turn.now_ms < asked_ms_ + holder_.LeaseMs(turn) / 2)
    return {};
  std::set<Peer> late, rest;
  for (const Peer peer : present_) {
    const bool may_go = terms_.scope == HoldScope::kFlush || turn.view->refuses_writes(peer);
    (may_go && !heard_.contains(peer) ? late : rest).insert(peer);
  }
  return !late.empty() && IsMajorityEverywhere(rest, *turn.view) ? late : std::set<Peer>();
}

void Barrier::OnTally(Tally<HoldTell>&& tally, const Turn& turn) {
  const ClusterView& view = *turn.view;
  std::set<Peer> absent = LateMembers(turn);
  std::ranges::copy_if(tally.missing, std::inserter(absent, absent.end()),
                       [&](Peer peer) { return !Rounds::IsReachable(peer, view); });
  if (!absent.empty() && terms_.scope == HoldScope::kSwap)
    return Refuse(TryAgain("no answer from " + ShortIdsOf(view, absent)), turn);
  for (const Peer peer : absent) present_.erase(peer);
  if (!IsMajorityEverywhere(present_, view)) {
    const int need = static_cast<int>(view.ReplicasOf(0).Majority());
    const int got = std::min(need - 1, static_cast<int>(present_.size()));
    return Refuse(JobResult::Failed(Failure::NoQuorum(got, need)), turn);
  }
  if (!absent.empty()) return AskPresent(turn);
  if (!tally.missing.empty() && !Sabotaged(holder_.deps().settings.rules.abort_undrained))
    return Refuse(TryAgain("commands are still running at " + ShortIdsOf(view, tally.missing)),
                  turn);
  tally_ = std::move(tally);
  tally_.missing = AllMembers(view);
  for (const Peer peer : present_) tally_.missing.erase(peer);
  holder_.waiting_scripts().erase(ask_.name);
  std::exchange(then_, nullptr)({}, turn);
}

void Barrier::Refuse(const JobResult& refusal, const Turn& turn) {
  Release(turn);
  std::exchange(then_, nullptr)(JobResult(refusal), turn);
}

void Barrier::LengthenLease(uint64_t more_ms, const Turn& turn) {
  const uint64_t lease_ms = (holder_.LeaseMs(turn) + more_ms) << terms_.lapses;
  if (is_over_ || lease_ms <= ask_.lease_ms) return;
  ask_.lease_ms = lease_ms;
  holder_.Tell(ask_, turn);
}

// A member that returns during a script may be a primary, whose writes must not stay fenced.
void Barrier::Renew(const Turn& turn) {
  if (is_over_) return;
  const auto has_returned = [&](Peer peer) {
    return !present_.contains(peer) && Rounds::IsReachable(peer, *turn.view) &&
           !turn.view->refuses_writes(peer);
  };
  if (terms_.scope == HoldScope::kScript && then_ == nullptr && !is_decided_ &&
      std::ranges::any_of(turn.view->members(), has_returned))
    return Release(turn);
  if (turn.now_ms >= renewed_ms_ + holder_.deps().settings.heartbeat_ms / 2) {
    renewed_ms_ = turn.now_ms;
    holder_.Tell(ask_, turn);
  }
  holder_.deps().waits.UntilTick(std::bind_front(&Barrier::Renew, shared_from_this()));
}

void Barrier::Commit(std::string_view done, const DecisionWrite::Then& then, const Turn& turn) {
  const Holder::Deps& deps = holder_.deps();
  if (Sabotaged(deps.settings.rules.decide_barriers)) return then(DecisionResult::kCommitted, turn);
  if (std::exchange(is_decided_, true) || is_over_) return then(DecisionResult::kAborted, turn);
  if (!has_commit_record()) return CheckUnbroken(then, turn);
  commit_terms_ = {.commands = nullptr,
                   .deadline_ms = turn.DeadlineMs(turn.timeout_ms),
                   .connection = terms_.connection};
  const auto hear = [self = shared_from_this(), then](DecisionResult result, const Turn& later) {
    then(result, later);
  };
  DecisionWrite{deps.router, deps.settings.rules, ask_.decision, commit_terms_, hear}.Begin(done,
                                                                                            turn);
}

// Without a commit record, each member confirms that it has held all the time.
void Barrier::CheckUnbroken(const DecisionWrite::Then& then, const Turn& turn) {
  const auto hear = [self = shared_from_this(), then](Tally<HoldTell>&& now, const Turn& later) {
    const auto is_unbroken = [&](const auto& each) {
      return self->tally_.answers[each.first].since_ms == each.second.since_ms;
    };
    const bool holds = now.missing.empty() && std::ranges::all_of(now.answers, is_unbroken);
    then(holds ? DecisionResult::kCommitted : DecisionResult::kAborted, later);
  };
  holder_.Ask(ask_, {.terms = {present_, turn.DeadlineMs(turn.timeout_ms)}, .then = hear}, turn);
}

void Barrier::Release(const Turn& turn) {
  if (is_over_) return;
  const auto self = shared_from_this();
  Leave();
  holder_.Tell({.name = ask_.name, .scope = ask_.scope, .dbs = ask_.dbs}, turn);
}

void Barrier::Leave() {
  const auto self = shared_from_this();
  is_over_ = true;
  holder_.waiting_scripts().erase(ask_.name);
  holder_.deps().rounds.Cancel(round_);
}

}  // namespace kindred
