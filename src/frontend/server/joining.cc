#include "server/joining.h"

#include <algorithm>
#include <numeric>
#include <string_view>
#include <vector>

#include "fmt/format.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

int64_t CountKeys(Shared& shared) {
  std::vector<uint32_t> vnodes(shared.cluster().view()->topology().vnode_count());
  std::iota(vnodes.begin(), vnodes.end(), 0);
  int64_t keys = 0;
  for (const Counts::Number& number :
       shared.stripes().CountKeys(shared.cluster().view()->topology(), vnodes))
    keys += number.keys;
  return keys;
}

// Of one that is a member already; empty: it is what was asked for.
std::string WhyNotAgain(const Topology& topology, const std::vector<PeerAddress>& members,
                        std::string_view gone) {
  const std::vector<NodeInfo>& nodes = topology.nodes();
  const auto is_gone = [&](const NodeInfo& node) { return node.id.starts_with(gone); };
  if (!gone.empty() && std::ranges::any_of(nodes, is_gone)) {
    return "this node is a member already, and only an empty node outside any cluster can replace "
           "another";
  }
  const auto is_named = [&](const NodeInfo& node) {
    const PeerAddress at{node.host, node.peer_port};
    return std::ranges::find(members, at) != members.end();
  };
  if (std::ranges::any_of(nodes, is_named)) return {};
  return fmt::format(
      "this node is a member of a cluster of {} already, and no member has that address",
      nodes.size());
}

}  // namespace

void JoinCluster(Session& session, const std::string& member, const std::string& gone,
                 ReplyWriter& reply) {
  Server& server = session.server();
  Shared& shared = server.shared();
  const auto refuse = [&reply](std::string_view why) { reply.Error(fmt::format("ERR {}", why)); };
  Config config = server.config();
  absl::Status status = config.Set("join", member);
  if (status.ok()) status = config.Set("replace", gone);
  if (status.ok()) status = config.Check();
  if (!status.ok()) return refuse(std::string(status.message()));

  const Topology& topology = session.node().view().topology();
  if (topology.nodes().size() > 1) {
    const std::string why = WhyNotAgain(topology, *config.join(), gone);
    return why.empty() ? reply.Simple("OK") : refuse(why);
  }
  const NodeInfo& self = topology.nodes().front();
  if (config.join()->front() == PeerAddress{self.host, self.peer_port}) {
    return refuse("that is this node itself: name a member of the cluster to join");
  }
  if (const int64_t keys = CountKeys(shared); keys > 0) {
    return refuse(
        fmt::format("this node holds {} keys, and only an empty one can join others: let them join "
                    "this node, or back it up before you empty it",
                    keys));
  }
  server.host().Join(member, gone);
  reply.Simple("OK");
}

}  // namespace kindred
