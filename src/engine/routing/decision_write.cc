#include "routing/decision_write.h"

#include <memory>
#include <optional>

#include "request/decision_key.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "routing/router.h"
#include "state/dot_clock.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr int kNamesTriedMax = 32;

// Ranks a vnode as the place of a commit record; lower is better. 3: it has no majority. 2: a dead
// replica would delay garbage collection, unlike in other vnodes. 1: its primary is remote.
int DrawbackOf(uint32_t vnode, const ClusterView& view) {
  const ReplicaSet& replicas = view.ReplicasOf(vnode);
  const PeerList alive = view.AliveOf(replicas);
  if (!replicas.IsMajority(alive)) return 3;
  if (alive.size() < replicas.size() && view.members().size() > replicas.size()) return 2;
  return view.PrimaryOf(vnode) == kSelf ? 0 : 1;
}

// `may_stand`: an earlier attempt may have written it.
void WriteDecision(const DecisionWrite& write, const std::shared_ptr<const Commands>& decide,
                   bool may_stand, const Turn& turn) {
  const auto hear = [write, decide, may_stand](JobResult&& result, const Turn& later) {
    if (const std::optional<std::string> stands = result.Text()) {
      if (SaysDone(*stands) || Sabotaged(write.rules.heed_decision))
        return write.then(DecisionResult::kCommitted, later);
      const bool is_late = later.time_ms > DecideUntilMs(SplitRecordKey(write.key)->key);
      if (!is_late) return write.then(DecisionResult::kAborted, later);
      // An earlier "done" may have been applied and collected since.
      if (!may_stand) return write.then(DecisionResult::kExpired, later);
    }
    if ((!may_stand && result.outcome == Outcome::kRefused) ||
        Sabotaged(write.rules.drop_before_asked))
      return write.then(DecisionResult::kRefused, later);
    // The primary may have changed. A retry is safe, because the commit record is written once.
    if (result.outcome == Outcome::kUnknown && write.router.timeouts().HasTime(write.terms, later))
      return WriteDecision(write, decide, /*may_stand=*/true, later);
    write.then(DecisionResult::kUnknown, later);
  };
  write.router.Send(write.terms.Part(decide, hear), {.when_durable = true}, turn);
}

}  // namespace

std::string NewDecisionKey(DotClock& clock, uint64_t until_ms, const Turn& turn) {
  const Dot since{clock.actor(), kSinceOfQueueing};
  std::string key, best;
  for (int i = 0, least = INT32_MAX; i < kNamesTriedMax && least > 0; ++i) {
    const std::string name = NameOfDecision(until_ms, since, clock.Name(turn.now_ms));
    const int drawback =
        DrawbackOf(LocateKey(turn.topology(), name, kOwnDatabase, &key), *turn.view);
    if (drawback >= least) continue;
    least = drawback;
    best = key;
  }
  return best;
}

void DecisionWrite::Begin(std::string_view done, const Turn& turn) {
  WriteDecision(*this, CommandOnRecord(turn.topology(), DecideRow(), key, done),
                /*may_stand=*/false, turn);
}

}  // namespace kindred
