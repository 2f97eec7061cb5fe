// Each site as one node sees it, for INFO, the metrics, the console and `kindred status`. A pure
// function.
#ifndef KINDRED_REQUEST_SITE_FACTS_H_
#define KINDRED_REQUEST_SITE_FACTS_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "request/cluster_view.h"

namespace kindred {

// Percent-encoded but for letters, digits and "-_.".
std::string EncodedZone(std::string_view zone);

struct SiteFacts {
  std::string name;  // an EncodedZone
  uint32_t nodes = 0;
  uint32_t nodes_up = 0;
  uint32_t replicas = 0;  // the fewest that it has of any vnode
  bool is_primary = false;
  uint64_t round_trip_ms = 0;
  uint64_t lag_ms = 0;  // the age of this node's oldest write that a node there has not confirmed
  // If it were lost now, each vnode would still have a majority; or at least a copy.
  bool loss_keeps_majority = true;
  bool loss_keeps_copy = true;
  bool has_local_quorum = true;  // of each vnode, most of its replicas there are up
};

// Sorted by name; empty without sites. `behind_since_ms`: see Changes::BehindSinceMs.
std::vector<SiteFacts> SiteFactsOf(const ClusterView& view,
                                   const std::map<Peer, uint64_t>& behind_since_ms,
                                   uint64_t now_ms);

}  // namespace kindred

#endif  // KINDRED_REQUEST_SITE_FACTS_H_
