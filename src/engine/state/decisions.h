// Transactions on keys of several vnodes, where there are several nodes. The primary of each vnode
// keeps its *part* aside, as an undecided group, at a majority of its replicas, and the keys wait.
// One *decision* says what becomes of all parts: a key of the own database, written once.
//
//   1. The coordinator has read the keys and run the commands (coordinator/optimistic_run.h). It
//      asks for all parts at once. One is kept only if its keys are as they were read. Keys on
//      which it has lately lost to others it has *held* first (coordinator/transaction_parts.h).
//      Transactions must not wait for each other in a circle. So one *queues* for such keys vnode
//      by vnode, in their order, and any other part of it gives way at once: it lets go of all, and
//      begins anew. Large and slow ones, and all before peer protocol 27, instead have all keys
//      held at once, and give way to those that have begun earlier. A part that does not queue
//      goes ahead of waiting commands, since they may wait for another part of its transaction.
//   2. When all are kept it writes "done", if nothing stands there, and tells the primaries.
//   3. Who meets a part and hears nothing writes "dropped", if nothing stands there, and heeds what
//      does. Then he asks a majority again, and concludes the part like any group of which nobody
//      knew the outcome (primary/conclusion.h): the decision may have gone as all had heard of it.
//   4. The coordinator says that all is dropped only if it has not asked for "done".
//   5. "Done" can be written for a minute. It goes when no node keeps a part that old any more,
//      which all tell with their heartbeats. So where nothing stands later all was dropped, or is
//      known to all.
//
// tests/models/decisions.py runs 2 to 5, and shows what goes wrong without each of its rules.
#ifndef KINDRED_STATE_DECISIONS_H_
#define KINDRED_STATE_DECISIONS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "message/outbox.h"
#include "request/decision_key.h"

namespace kindred {

// What this node knows of decisions. Threads: any.
class Decisions {
 public:
  explicit Decisions(uint32_t loops) : own_parts_from_ms_(loops) {}

  void Learn(const std::string& decision, bool done);
  // Whether it is done; nothing: that is not known here.
  std::optional<bool> Find(const std::string& decision) const;

  // That no part is kept of what could be done until before then: in the stripes of a loop, and by
  // another node.
  void TellPartsFrom(uint32_t loop, uint64_t ms);
  void OnPartsFrom(Peer node, uint64_t ms);
  uint64_t own_parts_from_ms() const;
  // The same of all members: nobody asks for earlier decisions any more.
  uint64_t PartsFromMs(std::span<const Peer> members) const;

 private:
  static constexpr size_t kKnownMax = 4096;  // the oldest is forgotten, and asked for again

  mutable std::mutex mutex_;
  absl::flat_hash_map<std::string, bool> known_;
  std::deque<std::string> order_;
  std::vector<uint64_t> own_parts_from_ms_;  // by loop; 0: it has not looked yet
  std::map<Peer, uint64_t> parts_from_ms_;
};

}  // namespace kindred

#endif  // KINDRED_STATE_DECISIONS_H_
