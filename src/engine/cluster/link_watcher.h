// Exchanges reports on links with the other members (membership/broken_links.h), and puts the
// broken links that it learns of into the cluster view. While all links are quick it sends nothing.
// A member that this node does not reach gets the reports on the links that it has dialed itself.
//
// Owned by loop 0's Node.
#ifndef KINDRED_CLUSTER_LINK_WATCHER_H_
#define KINDRED_CLUSTER_LINK_WATCHER_H_

#include <cstdint>
#include <map>

#include "loop/peer_timings.h"
#include "membership/broken_links.h"
#include "request/settings.h"
#include "request/turn.h"
#include "state/cluster_state.h"
#include "state/timeout_extension.h"

namespace kindred {

class LinkWatcher {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    ClusterState& cluster;
    const TimeoutExtension& timeout_extension;
    const PeerTimings& timings;
  };
  explicit LinkWatcher(const Deps& deps);

  void OnHeartbeat(Peer from, LinkId link, const Turn& turn);
  void OnHeartbeatSeen(Peer from, const HeartbeatSeen& seen, const Turn& turn);
  void OnReport(Peer from, LinkReport report, const Turn& turn);
  void OnTick(const Turn& turn);

 private:
  struct Incoming {
    Peer from = kSelf;
    uint64_t heard_ms = 0;
  };

  void Update(const Turn& turn);
  void Publish(const ClusterView& view);

  const Deps deps_;
  BrokenLinks links_;
  std::map<LinkId, Incoming> incoming_;  // on which heartbeats have come lately
  LinkReport sent_;
  uint64_t update_at_ms_ = 0;
  uint64_t send_at_ms_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_CLUSTER_LINK_WATCHER_H_
