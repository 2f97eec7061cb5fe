#ifndef KINDRED_CLIENTS_SENTINEL_H_
#define KINDRED_CLIENTS_SENTINEL_H_

// Which node the Sentinel port names as the master. Every node serves every key, so the choice only
// tells clients where to connect. It is the first available member in the order of the ids, which
// all nodes find without a vote.
//
// Any thread; one lock.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "base/mutex.h"
#include "clients/shown_role.h"
#include "clients/subscribers.h"
#include "request/cluster_view.h"

namespace kindred {

class Sentinel {
 public:
  // A node that has come back is passed over for this long, so that clients do not follow one that
  // keeps failing.
  static constexpr uint64_t kSettleMs = 2000;

  // `tls`: clients are sent to the nodes' TLS ports. `subscribers` outlives it.
  Sentinel(std::string name, bool tls, Subscribers& subscribers)
      : name_(std::move(name)), tls_(tls), subscribers_(subscribers) {}

  const std::string& name() const { return name_; }
  // The node's standalone port; 0 if it has none.
  uint16_t PortOf(const NodeInfo& node) const { return tls_ ? node.tls_port : node.port; }
  // Whether clients can be sent to the member at this index.
  bool IsUp(const ClusterView& view, size_t node) const;

  // The master's index among the nodes. Nothing if this node reaches no majority of the members:
  // the client is to ask another one. What has changed is published, as Redis Sentinel's events.
  std::optional<size_t> Update(const ClusterView& view, uint64_t now_ms);
  // This node's role under the `master` that Update has returned.
  std::optional<ShownRole> OwnRole(const ClusterView& view, std::optional<size_t> master) const;

 private:
  using Address = std::pair<std::string, uint16_t>;

  void PublishLocked(std::string channel, std::string message) REQUIRES(mutex_);
  void PublishDownLocked(const ClusterView& view) REQUIRES(mutex_);
  void PublishSwitchLocked(const ClusterView& view, const Address& next) REQUIRES(mutex_);
  // How events name the master, or one of its replicas.
  std::string InstanceLocked(const Address& address) const REQUIRES(mutex_);
  Address AddressOf(const NodeInfo& node) const { return {node.host, PortOf(node)}; }
  void NoteAvailableLocked(const ClusterView& view, uint64_t now_ms) REQUIRES(mutex_);
  std::optional<size_t> ChooseLocked(const ClusterView& view, uint64_t now_ms) const
      REQUIRES(mutex_);

  const std::string name_;
  const bool tls_;
  Subscribers& subscribers_;

  Mutex mutex_;
  std::map<std::string, uint64_t> settled_at_ms_
      GUARDED_BY(mutex_);                             // of the available members, by id
  std::optional<Address> master_ GUARDED_BY(mutex_);  // the last one
  std::map<Address, bool> is_up_ GUARDED_BY(mutex_);  // of the members, as it was published
};

}  // namespace kindred

#endif  // KINDRED_CLIENTS_SENTINEL_H_
