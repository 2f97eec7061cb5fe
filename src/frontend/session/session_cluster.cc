// What a session on the cluster port does for a client with an old slot map
// (clients/cluster_client.h).
#include "clients/cluster_client.h"
#include "command/handler_tools.h"
#include "fmt/format.h"
#include "session/server.h"
#include "session/session.h"
#include "session/transaction.h"

namespace kindred {

bool Session::IsRedirected(const CommandRow& row, Args args, bool within_with, uint64_t now_ms) {
  const KeyRange keys = KeysOf(row, args);
  if (keys.count == 0 || row.channel_use != 0) return false;
  const ClusterView& view = node_.view();
  const Topology& topology = view.topology();
  const std::string_view key = args[keys.At(0)];
  ClusterClient::Keyed command;
  command.slot = topology.SlotOf(key);
  // Clients know nothing of colocation, and look for such a key in another slot.
  if (!topology.colocation().empty() && command.slot != KeySlot(key)) return false;
  command.pipelined = input_follows_ || !chain_.empty();
  command.tls = client_.tls;
  command.may_redirect = !within_with && !transaction_->open && transaction_->watches.empty() &&
                         replies_ == Replies::kOn &&
                         (keys.count == 1 || InOneSlot(row, args, topology));
  const std::optional<uint16_t> target = cluster_client_->Route(view, command, now_ms);
  if (!target.has_value()) return false;
  const NodeInfo& node = topology.nodes()[*target];
  Reject(row, args,
         fmt::format("MOVED {} {}:{}", command.slot, node.host,
                     client_.tls ? node.tls_cluster_port : node.cluster_port));
  return true;
}

std::vector<bool> Session::ExtraVnodes(const CommandRow& row, Args args, uint64_t now_ms) {
  if (cluster_client_ == nullptr || row.kind != RowKind::kKeyspace) return {};
  return cluster_client_->ExtraVnodes(node_.view(), row, args, now_ms);
}

}  // namespace kindred
