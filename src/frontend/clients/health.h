#ifndef KINDRED_CLIENTS_HEALTH_H_
#define KINDRED_CLIENTS_HEALTH_H_

// The answers of the health checks: why this node is not serving, or not ready, each reason in a
// sentence. No reason means that it is. Anybody may ask, so the reasons name no node and no key.
//
// Pure functions. session/node_report.h gathers the facts.

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "request/cluster_view.h"

namespace kindred {

struct HealthFacts {
  std::shared_ptr<const ClusterView> view;
  bool is_loading = false;     // It has no cluster yet.
  bool stands_down = false;    // It is starting or stopping.
  size_t returned_peers = 0;   // See InfoCounters.
  bool is_importing = false;   // It loads the files of a Redis.
  bool reads_locally = false;  // Its `read-quorum` is LOCAL_QUORUM.
  bool has_expired_certificate = false;
  bool clients_need_it = false;  // It is the server's, and there is no port without TLS.
};

// Serving: clients may be sent to this node.
std::vector<std::string> WhyNotServing(const HealthFacts& facts);

// Ready: the cluster is whole and this node has caught up, so that any one node may be restarted.
std::vector<std::string> WhyNotReady(const HealthFacts& facts);

}  // namespace kindred

#endif  // KINDRED_CLIENTS_HEALTH_H_
