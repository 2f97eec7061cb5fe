// How a transaction that only reads has the writes of its contended keys paused, in place of locks.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/hash.h"
#include "coordinator/transaction_run.h"
#include "loop/job_ids.h"
#include "request/settings.h"
#include "routing/own_copy.h"
#include "routing/router.h"
#include "state/dot_clock.h"

namespace kindred {

namespace {

// After so many attempts, or with more keys, it takes locks.
constexpr uint32_t kPausedAttemptsMax = 3;
constexpr size_t kPausingKeysMax = 1024;
// A ticket is the cluster's time in ms, followed by so many random bits.
constexpr int kTicketRandomBits = 16;

}  // namespace

// A script that lists keys and has written nothing so far is most likely a report.
bool TransactionRun::MayPause(const Turn& turn) const {
  const auto fits = [this](const Job& job) {
    return !job.needs->is_slow && !job.needs->is_long &&
           (CannotWrite(job) || (job.needs->queries != nullptr && failed_validations_ > 0));
  };
  return pauses_ < kPausedAttemptsMax && reads_.size() <= kPausingKeysMax &&
         deps_.own_copy.UsesLeases(turn) && std::ranges::all_of(jobs_, fits) &&
         !Sabotaged(deps_.settings.rules.pause_writes);
}

void TransactionRun::Pause(const Turn& turn) {
  CHECK(attempt_.pause_ticket == 0);
  ++pauses_;
  const uint64_t random = Hash64(std::to_string(deps_.ids.Next()), deps_.clock.actor());
  attempt_.pause_ticket =
      (turn.time_ms + 1) << kTicketRandomBits | random >> (64 - kTicketRandomBits);
  attempt_.paused = std::exchange(attempt_.to_lock, {});
  Ask(Part::Step::kPause, attempt_.paused, &TransactionRun::OnPaused, turn);
}

// A primary refuses if a transaction writes one of the keys. Only locks keep those out.
void TransactionRun::OnPauseRefused(const Turn& turn) {
  pauses_ = kPausedAttemptsMax;
  Restart(turn);
}

void TransactionRun::OnPaused(Votes&& votes, const Turn& turn) {
  CHECK(phase_ == Phase::kReading);
  for (auto& [key, record] : votes.records) {
    deps_.own_copy.NoteDecided(reads_.keys()[key], record, turn);
    reads_.Set(key, std::move(record));
  }
  Compute(turn);
}

// Any read with the ticket resumes all writes at its primary. Nobody waits for the answers.
void TransactionRun::Resume(std::span<const size_t> validated, const Turn& turn) {
  if (attempt_.paused.empty()) return;
  std::vector<Peer> told;
  const auto is_first_of_primary = [&](size_t key) {
    const uint32_t vnode = turn.view->VnodeOfRecordKey(reads_.keys()[key]);
    const Peer primary = deps_.router.PrimaryOf(vnode, *turn.view);
    const bool is_first = std::ranges::count(told, primary) == 0;
    if (is_first) told.push_back(primary);
    return is_first;
  };
  std::ranges::for_each(validated, is_first_of_primary);
  PartSender::Plan plan{.all = reads_.keys().all(), .ticket = attempt_.pause_ticket};
  plan.describe = [](size_t, Share::Key* key) { key->detail = Detail::kOutline; };
  for (const size_t key : std::exchange(attempt_.paused, {})) {
    if (is_first_of_primary(key)) plan.keys.push_back(key);
  }
  std::make_shared<PartSender>(deps_.router, deps_.settings.rules, terms_, std::move(plan),
                               [](Votes&&, const Turn&) {})
      ->Start(turn);
}

}  // namespace kindred
