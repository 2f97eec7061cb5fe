// The cluster that is exported. It is known by the ids of its nodes, so an empty cluster that
// appears at the same address is never copied over the target. Any thread; one lock.
#ifndef KINDRED_MIRROR_SOURCE_CLUSTER_H_
#define KINDRED_MIRROR_SOURCE_CLUSTER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/mutex.h"
#include "follow/import_state.h"
#include "follow/pipeline.h"

namespace kindred {

using SourceNodeIds = std::set<std::string>;

class SourceCluster {
 public:
  SourceCluster(HostAndPort address, ConnectionOptions options)
      : named_(address), options_(std::move(options)), last_reached_(std::move(address)) {}

  // To the standalone port of the node that answered last, or else of any other. The connection
  // reads majorities.
  absl::StatusOr<RedisClient> Connect();
  // It hears why no node can be reached, once for each reason, after one has been.
  void set_on_unreachable(std::function<void(std::string_view)> say) { say_ = std::move(say); }
  RetryingClient NewClient(IsCancelled is_cancelled);

  SourceNodeIds node_ids() const;

 private:
  using ClusterPorts = std::map<std::string, HostAndPort>;  // by node id

  absl::StatusOr<RedisClient> ConnectToAny();
  absl::StatusOr<RedisClient> ConnectTo(const HostAndPort& address);
  absl::StatusOr<RedisClient> ConnectByClusterPort(const HostAndPort& address);
  const char* PortName() const { return options_.tls.tls ? "tls-port" : "port"; }

  const HostAndPort named_;
  const ConnectionOptions options_;
  std::function<void(std::string_view)> say_;
  mutable Mutex mutex_;
  absl::Status last_failure_ GUARDED_BY(mutex_);
  HostAndPort last_reached_ GUARDED_BY(mutex_);
  ClusterPorts nodes_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_MIRROR_SOURCE_CLUSTER_H_
