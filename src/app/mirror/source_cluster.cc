#include "mirror/source_cluster.h"

#include <algorithm>

#include "base/number.h"
#include "fmt/format.h"

namespace kindred {
namespace {

constexpr int kNodeConnectTimeoutMs = 5000;
constexpr int kNodeReplyTimeoutMs = 15000;

}  // namespace

absl::StatusOr<RedisClient> SourceCluster::Connect() {
  auto client = ConnectToAny();
  const std::lock_guard lock(mutex_);
  const bool is_news = std::exchange(last_failure_, client.status()) != client.status();
  if (is_news && absl::IsUnavailable(client.status()) && !nodes_.empty() && say_)
    say_(fmt::format("{}; trying again", std::string(client.status().message())));
  return client;
}

absl::StatusOr<RedisClient> SourceCluster::ConnectToAny() {
  const auto [first, nodes] = [this] {
    std::lock_guard lock(mutex_);
    return std::pair(last_reached_, nodes_);
  }();
  auto client = ConnectTo(first);
  if (!absl::IsUnavailable(client.status())) return client;
  if (first.host != named_.host || first.port != named_.port) {
    if (auto named = ConnectTo(named_); named.ok()) return named;
  }
  for (const auto& [id, address] : nodes) {
    if (auto other = ConnectByClusterPort(address); other.ok()) return other;
  }
  return client;
}

absl::StatusOr<RedisClient> SourceCluster::ConnectByClusterPort(const HostAndPort& address) {
  if (address.port == 0) return absl::NotFoundError("the node has no such cluster port");
  auto client = options_.Open(address, kNodeConnectTimeoutMs);
  if (!client.ok()) return client;
  const auto setting = client->Ask({"CONFIG", "GET", PortName()});
  if (!setting.ok()) return setting.status();
  const int64_t port = ParseInt64(StringIn(ElementAt(**setting, 1))).value_or(0);
  if (port == 0) return absl::NotFoundError("the node tells no standalone port");
  return ConnectTo({address.host, static_cast<int>(port)});
}

absl::StatusOr<RedisClient> SourceCluster::ConnectTo(const HostAndPort& address) {
  auto client = options_.Open(address, kNodeConnectTimeoutMs);
  if (!client.ok()) return client;
  const auto placement = SetUpKindredConnection(
      *client, "source",
      {{"CLIENT", "NO-TOUCH", "ON"}, {"CONSISTENCY", "R", "QUORUM"}, {"KINDRED", "PLACEMENT"}});
  if (!placement.ok()) return placement.status();
  ClusterPorts nodes;
  for (const redisReply* shard : ElementsIn(**placement)) {
    for (const redisReply* node : ElementsIn(FieldIn(*shard, "nodes"))) {
      nodes.emplace(StringIn(FieldIn(*node, "id")),
                    HostAndPort{std::string(StringIn(FieldIn(*node, "endpoint"))),
                                static_cast<int>(FieldIn(*node, PortName()).integer)});
    }
  }
  if (nodes.empty()) return absl::UnavailableError(client->name() + " is in no cluster yet");
  const std::lock_guard lock(mutex_);
  const auto is_known = [this](const auto& node)
                            REQUIRES(mutex_) { return nodes_.contains(node.first); };
  if (!nodes_.empty() && std::ranges::none_of(nodes, is_known))
    return absl::UnavailableError(client->name() + " now belongs to another cluster");
  nodes_ = std::move(nodes);
  last_reached_ = address;
  client->set_timeout_ms(kNodeReplyTimeoutMs);
  return client;
}

RetryingClient SourceCluster::NewClient(IsCancelled is_cancelled) {
  return RetryingClient([this] { return Connect(); }, std::move(is_cancelled), kPatient);
}

SourceNodeIds SourceCluster::node_ids() const {
  const std::lock_guard lock(mutex_);
  SourceNodeIds ids;
  for (const auto& [id, address] : nodes_) ids.insert(id);
  return ids;
}

}  // namespace kindred
