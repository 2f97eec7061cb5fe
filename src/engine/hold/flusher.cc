#include "hold/flusher.h"

#include <algorithm>
#include <mutex>
#include <optional>
#include <set>
#include <utility>

#include "hold/previous_release.h"
#include "membership/round_trip.h"
#include "request/decision_key.h"

namespace kindred {
namespace {

constexpr uint64_t kFlushRoomMs = 10;  // a watermark's lead over cluster time
constexpr uint64_t kSuspendedAfterMs = 1000;
// With sites, the first step may wait for long leases.
constexpr uint64_t kFarLeasesEndMs = 2 * Leases::kFarMsMax;
constexpr uint64_t kSuspendedForSitesMs =
    kFarLeasesEndMs + ClusterView::kRoundTripsOfRequest * RoundTrip::kMsMax;

bool HasAbsenceWatches(Stripes& stripes, const ClusterView& view) {
  if (HasPreviousRelease(view)) return false;
  for (uint32_t index = 0; index < stripes.size(); ++index) {
    const std::lock_guard lock(stripes[index].mutex());
    if (!stripes[index].watched().empty()) return true;
  }
  return false;
}

bool HaveMajorityEverywhere(const Tally<Flushed>& tally, const ClusterView& view) {
  std::set<Peer> peers;
  for (const auto& [peer, answer] : tally.answers) peers.insert(peer);
  return IsMajorityEverywhere(peers, view);
}

}  // namespace

Submitted Flusher::Submit(const Request& request, const Turn& turn) {
  const uint64_t id = request.id != 0 ? request.id : ids_.Next();
  const uint16_t dbs = request.row->name == "flushall" ? kAllDbs : BitOfDb(request.db);
  Run& run =
      runs_[id] = {id,
                   request.protocol,
                   {.scope = HoldScope::kFlush, .dbs = dbs, .connection = request.connection}};
  if (turn.view->is_alone()) {
    deps_.flushes.Flush(dbs, std::nullopt, turn.now_ms);
    events_.ForgetCopies(turn);
    End(run, {}, turn);
  } else if (deps_.settings.lease_ms == 0) {
    run.terms.wants_quiet = HasAbsenceWatches(deps_.stripes, *turn.view);
    Hold(run, turn);
  } else {
    Suspend(run, turn);
  }
  return {.id = id};
}

// A client keeps waiting for members that are alive.
uint64_t Flusher::DeadlineOf(const Run& run, const Turn& turn) const {
  const uint64_t timeouts = run.terms.connection != 0 ? deps_.settings.request_timeouts_max : 1;
  return turn.DeadlineMs(timeouts * turn.timeout_ms) +
         (turn.topology().HasSites() ? kFarLeasesEndMs : 0);
}

void Flusher::Suspend(Run& run, const Turn& turn) {
  const bool has_far_leases =
      turn.topology().HasSites() && !Sabotaged(deps_.settings.rules.far_leases);
  const auto note = [&run, has_far_leases](Peer, const Flushed& flushed, const Turn& then) {
    run.terms.wants_quiet = run.terms.wants_quiet || flushed.has_watches;
    run.leases_end_us = then.steady_us + Leases::AllEndedMs(has_far_leases) * 1000;
    return true;
  };
  const auto is_enough = [&run](const Tally<Flushed>& tally, const Turn& then) {
    return then.steady_us >= run.leases_end_us && HaveMajorityEverywhere(tally, *then.view);
  };
  const auto go_on = [this, &run](Tally<Flushed>&& tally, const Turn& then) {
    if (!HaveMajorityEverywhere(tally, *then.view)) return Fail(run, tally.answers.size(), then);
    tally.missing.empty() ? Hold(run, then) : OutwaitLeases(run, then);
  };
  deps_.rounds.Begin<Flushed>(
      {{AllMembers(*turn.view), DeadlineOf(run, turn), turn.DeadlineMs(turn.timeout_ms)},
       Asking(Flush{.dbs = run.terms.dbs}),
       note,
       is_enough,
       go_on},
      turn);
}

// Those of a member that has not answered. The others grant it no new ones.
void Flusher::OutwaitLeases(Run& run, const Turn& turn) {
  if (turn.steady_us >= run.leases_end_us) return Hold(run, turn);
  deps_.waits.UntilTick([this, &run](const Turn& then) { OutwaitLeases(run, then); });
}

void Flusher::Hold(Run& run, const Turn& turn) {
  run.barrier = std::make_shared<Barrier>(holder_, run.terms, turn);
  const auto go_on = [this, &run](JobResult&& refusal, const Turn& then) {
    if (!refusal.failure) return Commit(run, then);
    run.watermark != 0 ? Fail(run, 0, then) : End(run, std::move(refusal), then);
  };
  std::shared_ptr(run.barrier)->Begin(go_on, turn);
}

// The watermark is ahead of cluster time, which drives all HLCs, but only just ahead of this node's
// HLC. Otherwise back-to-back flushes would push the HLCs ever further ahead, until nodes reject
// each other's timestamps.
void Flusher::Commit(Run& run, const Turn& turn) {
  bool is_believed = true;
  for (const auto& [peer, tell] : run.barrier->tally().answers)
    is_believed = deps_.clock.Hear(tell.clock, turn.now_ms) && is_believed;
  const uint64_t watermark =
      std::max(deps_.clock.Peek(turn.now_ms) + TimeOfMs(1),
               TimeOfMs(turn.time_ms + turn.view->longest_round_trip_ms() + kFlushRoomMs));
  if (!is_believed || !deps_.clock.MayHear(watermark, turn.now_ms)) {
    run.barrier->Release(turn);
    return run.watermark != 0 ? Fail(run, 0, turn)
                              : End(run, JobResult::Failed({FailureReason::kClockAhead}), turn);
  }
  if (!run.barrier->has_commit_record()) return Install(run, watermark, turn);
  const auto go_on = [this, &run, watermark](DecisionResult result, const Turn& then) {
    if (result == DecisionResult::kCommitted) return Install(run, watermark, then);
    if (result == DecisionResult::kUnknown) {
      run.barrier->Leave();
      run.watermark = watermark;
    }
    run.barrier->Release(then);
    const bool has_lapsed =
        result == DecisionResult::kAborted || result == DecisionResult::kExpired;
    has_lapsed ? Retry(run, then) : Fail(run, 0, then);
  };
  run.barrier->Commit(DoneWithWatermark(watermark), go_on, turn);
}

// Each member that is alive is waited for, or a client could still count old keys there. This node
// installs it when the messages have left, as that is slow with a large cache.
void Flusher::Install(Run& run, uint64_t watermark, const Turn& turn) {
  run.watermark = watermark;
  run.barrier->Leave();
  const Tally<HoldTell>& held = run.barrier->tally();
  Flush flush{.dbs = run.terms.dbs, .time = watermark, .hold = run.barrier->name()};
  flush.quiet_ms = held.missing.empty() ? UINT32_MAX : 0;
  for (const auto& [peer, tell] : held.answers)
    flush.quiet_ms = std::min(flush.quiet_ms, tell.quiet_ms);
  const auto own = std::make_shared<std::optional<Flushed>>();
  const auto install_here = [this, flush, own](const Turn& then) {
    if (!own->has_value()) *own = Flushed{.clock = InstallHere(flush, then).clock};
  };
  deps_.waits.UntilTick(install_here);
  const auto counts = [install_here](Peer, const Flushed&, const Turn& then) {
    install_here(then);
    return true;
  };
  // A member whose disk has failed does not answer.
  const auto is_enough = [late_ms = turn.DeadlineMs(turn.timeout_ms)](const Tally<Flushed>& tally,
                                                                      const Turn& then) {
    return then.now_ms >= late_ms && std::ranges::all_of(OtherMembers(*then.view), [&](Peer peer) {
             return tally.answers.contains(peer) || !then.view->responds(peer) ||
                    then.view->refuses_writes(peer);
           });
  };
  const auto end = [this, &run, install_here, own](Tally<Flushed>&& tally, const Turn& then) {
    install_here(then);
    tally.answers[kSelf] = **own;
    OnInstalled(run, tally, then);
  };
  deps_.rounds.Begin<Flushed>(
      {{OtherMembers(*turn.view), DeadlineOf(run, turn)}, Asking(flush), counts, is_enough, end},
      turn);
}

// Without a commit record a hold may have lapsed. A node may then have a write above the watermark
// that was computed from a dead value, so the flush is repeated.
void Flusher::OnInstalled(Run& run, const Tally<Flushed>& tally, const Turn& turn) {
  if (run.barrier->has_commit_record()) return End(run, {}, turn);
  if (!HaveMajorityEverywhere(tally, *turn.view)) return Fail(run, tally.answers.size(), turn);
  const auto has_outrun = [&run](const auto& each) {
    return each.second.clock > run.watermark && !run.barrier->tally().missing.contains(each.first);
  };
  const bool repeats = std::ranges::any_of(tally.answers, has_outrun) &&
                       !Sabotaged(deps_.settings.rules.repeat_lapsed);
  repeats ? Retry(run, turn) : End(run, {}, turn);
}

void Flusher::Retry(Run& run, const Turn& turn) {
  ++run.terms.lapses > Barrier::kLapsesMax ? Fail(run, 0, turn) : Hold(run, turn);
}

void Flusher::Fail(Run& run, size_t answers, const Turn& turn) {
  const int need = static_cast<int>(turn.view->ReplicasOf(0).Majority());
  const int got = std::min(need - 1, static_cast<int>(answers));
  End(run,
      JobResult::Failed(run.watermark != 0 ? Failure::WriteTimeout(got, need)
                                           : Failure::NoQuorum(got, need)),
      turn);
}

// A commit record makes the flush durable, also if this node's disk has failed.
void Flusher::End(Run& run, JobResult&& result, const Turn& turn) {
  const bool is_durable = result.failure || (disk_.failed() && run.barrier != nullptr &&
                                             run.barrier->has_commit_record());
  turn.out->replies.push_back({run.id,
                               is_durable ? 0 : deps_.store.last_sequence(),
                               result.failure ? std::move(result.reply) : "+OK\r\n",
                               {},
                               result.failure});
  runs_.erase(run.id);
}

FlushWatermarks::FlushedUpTo Flusher::InstallHere(const Flush& flush, const Turn& turn) {
  if (flush.quiet_ms != 0) {
    const uint64_t since_ms = turn.now_ms - std::min<uint64_t>(turn.now_ms, flush.quiet_ms);
    deps_.flushes.NoteReceived(flush.dbs, flush.time, since_ms);
  }
  const auto here = deps_.flushes.Flush(flush.dbs, flush.time, turn.now_ms);
  deps_.holds.End(flush.hold);
  if (here.has_risen) events_.ForgetCopies(turn);
  return here;
}

// A node that cannot take the watermark keeps its hold, and has the outcome looked up when that
// lapses.
void Flusher::OnFlush(LinkId link, const Flush& flush, const Turn& turn) {
  const uint64_t suspended_ms = deps_.settings.request_timeout_ms + kSuspendedAfterMs +
                                (turn.topology().HasSites() ? kSuspendedForSitesMs : 0);
  deps_.leases.Suspend(turn.steady_us + suspended_ms * 1000);
  if (flush.begins_hold) return holder_.OnPreviousForm(link, flush, turn);
  if (!deps_.clock.MayHear(flush.time, turn.now_ms)) return;
  FlushWatermarks::FlushedUpTo here;
  if (flush.time != 0) {
    here = InstallHere(flush, turn);
  } else {
    deps_.holds.End(flush.hold);
  }
  if (flush.id == 0 || (flush.time != 0 && disk_.failed())) return;
  const bool has_watches = flush.time == 0 && HasAbsenceWatches(deps_.stripes, *turn.view);
  turn.out->answers.push_back({link, here.after, Flushed{flush.id, here.clock, has_watches}});
}

}  // namespace kindred
