// How many keys there are in the vnodes that this node does not hold, as others told last: for
// INFO, which speaks of the whole cluster and waits for nobody. The numbers are some seconds old,
// and stay as they are while a vnode has no live replica, or one does not answer; DBSIZE asks anew.
//
// Owned by loop 0's Node.
#ifndef KINDRED_COORDINATOR_FAR_COUNTS_H_
#define KINDRED_COORDINATOR_FAR_COUNTS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "message/keyspace_messages.h"
#include "request/operation.h"
#include "state/info_counters.h"
#include "store/counts.h"

namespace kindred {

// Who counts the keys of which vnodes: the first live replica of each. Nothing if one has none.
std::optional<std::map<Peer, std::vector<uint32_t>>> VnodesByCounter(const ClusterView& view);

class FarCounts {
 public:
  explicit FarCounts(InfoCounters& counters);

  // Asks now and then. What has not been answered of the last time is void.
  void OnSecond(const Turn& turn);
  // Once all have answered it is told to the counters.
  void OnCountTell(Peer from, const CountTell& tell);

 private:
  InfoCounters& counters_;
  uint64_t next_ms_ = 0;
  uint64_t round_ = 0;  // names the questions; those of the keyspace have the top bit
  std::set<Peer> open_;
  std::vector<Counts::Number> by_db_;
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_FAR_COUNTS_H_
