// Two-phase commit, with optimistic concurrency control, for transactions on keys of several vnodes
// in a cluster. The participants are the primaries. Each gets one *part*, which has a *share* for
// each of its vnodes (request/part.h). A share is prepared by storing it as an undecided group at a
// majority of its replicas, which locks the keys. The commit record is the *decision*: a write-once
// key of the internal database that says "done" (commit) or "dropped" (abort). It is replicated
// like any key, so a failed coordinator does not block the participants.
//
//   1. Prepare. The coordinator runs the commands (coordinator/transaction_run.h), and sends all
//      parts at once. A share is prepared only if the keys that were read are unchanged.
//   2. Commit. When all shares are prepared, the coordinator writes "done" unless a decision
//      exists, and sends the outcome, the *verdict*, to the primaries.
//   3. Recovery. A node that finds a prepared share and hears no verdict writes "dropped" unless a
//      decision exists, and follows the stored one. It then reads a majority again and concludes
//      the share like any undecided group (proposer/conclusion.h), because the decision may have
//      been collected after all replicas had applied it.
//   4. Abort. The coordinator aborts on its own only if it has not tried to write "done".
//   5. Garbage collection. "Done" can be written for a minute. It is removed when heartbeats show
//      that no node has a prepared share that old, apart from members that it excuses
//      (request/decision_key.h). So a decision that is missing later was an abort, or has been
//      applied everywhere.
//
// Keys on which the coordinator has recently had conflicts are locked (*held*) before they are
// read. To avoid deadlock, a transaction *queues* for them a primary at a time, in the order of the
// members. Any other share that meets a lock causes a no-wait abort: the transaction releases its
// locks and restarts. A share that does not queue overtakes waiting commands, which may be waiting
// for another share of its transaction.
//
// tests/models/decisions.py runs these steps, and shows what goes wrong without each of its rules.
#ifndef KINDRED_STATE_DECISIONS_H_
#define KINDRED_STATE_DECISIONS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/mutex.h"
#include "message/outbox.h"
#include "request/decision_key.h"

namespace kindred {

// This node's cache of commit records, and the watermark for collecting them. Threads: any.
class Decisions {
 public:
  explicit Decisions(uint32_t loops);

  void Learn(const std::string& decision, bool done);
  // Whether the transaction has committed; nothing: its outcome is not known here.
  std::optional<bool> Find(const std::string& decision) const;
  bool KnowsAny() const;

  // Reports that a loop's stripes, or another node, have no prepared share whose commit deadline
  // (DecideUntilMs) is before `ms`.
  void TellPartsFrom(uint32_t loop, uint64_t ms);
  void OnPartsFrom(Peer node, uint64_t ms);
  uint64_t own_parts_from_ms() const;
  // The minimum over all members. Commit records with earlier deadlines are no longer needed.
  uint64_t PartsFromMs(std::span<const Peer> members) const;

 private:
  static constexpr size_t kKnownMax = 4096;  // then the oldest is evicted

  mutable Mutex mutex_;
  absl::flat_hash_map<std::string, bool> known_ GUARDED_BY(mutex_);
  std::deque<std::string> order_ GUARDED_BY(mutex_);
  std::vector<uint64_t> own_parts_from_ms_ GUARDED_BY(mutex_);  // by loop; 0: not reported yet
  std::map<Peer, uint64_t> parts_from_ms_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_STATE_DECISIONS_H_
