// Transactions on keys of several vnodes, where there are several nodes. The primary of each vnode
// keeps its *part* aside, as an undecided group, at a majority of its replicas, and the keys wait.
// One *decision* says what becomes of all parts: a key of the own database, written once.
//
//   1. The coordinator has read the keys and run the commands (node/optimistic_run.h). It
//      asks for all parts at once. One is kept only if its keys are as they were read. Who has lost
//      to others three times has the keys held before he reads them (node/transaction_parts.h).
//      No transaction waits for an earlier one while it has keys, or they could wait for each other
//      in a circle: it lets go of them, and begins anew when that one is over.
//   2. When all are kept it writes "done", if nothing stands there, and tells the primaries.
//   3. Who meets a part and hears nothing writes "dropped", if nothing stands there, and heeds what
//      does. Then he asks a majority again, and concludes the part like any group of which nobody
//      knew the outcome (node/conclusion.h): the decision may have gone as all had heard of it.
//   4. The coordinator says that all is dropped only if it has not asked for "done".
//   5. "Done" can be written for a minute. It goes when no node keeps a part that old any more,
//      which all tell with their heartbeats. So where nothing stands later all was dropped, or is
//      known to all.
//
// tests/models/decisions.py runs 2 to 5, and shows what goes wrong without each of its rules.
#ifndef KINDRED_NODE_DECISIONS_H_
#define KINDRED_NODE_DECISIONS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "causal/dot.h"
#include "message/outbox.h"
#include "node/settings.h"

namespace kindred {

// A decision's key is unlike any other. It tells until when "done" can be written there, by the
// cluster's time, and when the transaction began: `since` is a time that the actor has named, which
// stays the same when it begins anew; `time` is a later one.
std::string NameOfDecision(uint64_t until_ms, Dot since, uint64_t time);
uint64_t DecideUntilMs(std::string_view name);  // 0: it is no decision's
// A large transaction names a later time than usual. Until only the usual time is left its parts
// may still be on their way, and nobody writes "dropped" for it. `decision` is the record key.
bool HasExtraTime(std::string_view decision, const Settings& settings, uint64_t time_ms);
// Of two decisions' record keys: whether the first one's transaction began before the other's.
bool IsEarlier(std::string_view decision, std::string_view other);

// A decision's expiry lists it in the column `expiry`. "Done" has a time there that no clock
// reaches: it ends when nobody needs it any more (node/sweeper.h).
uint64_t ExpiryOfDecision(uint64_t until_ms, bool done);
inline constexpr uint64_t kExpiryOfDone = uint64_t{1} << 47;  // and more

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

#endif  // KINDRED_NODE_DECISIONS_H_
