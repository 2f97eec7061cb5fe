// KINDRED RECOVER: what a forced recovery would give up, as this node sees it. With FORCE the nodes
// carry it out (cluster/members_recovery.cc). KEEP-OLD declares an amnesty for disks that have gone
// back in time (rollback/rollback_guard.h).
#include <algorithm>
#include <string>
#include <vector>

#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "fmt/format.h"
#include "request/redundancy.h"
#include "server/command_families.h"
#include "session/server.h"
#include "session/session.h"
#include "topology/recovery_plan.h"

namespace kindred {
namespace {

constexpr CommandRow kForceRow = {
    .name = "kindred|recover", .arity = -3, .kind = RowKind::kKeyspace};

// "0-15,48-95"
std::string SlotRangesOf(const std::vector<uint32_t>& vnodes, const Topology& topology) {
  std::string text;
  for (size_t begin = 0, end = 0; begin < vnodes.size(); begin = end) {
    for (end = begin + 1; end < vnodes.size() && vnodes[end] == vnodes[end - 1] + 1;) ++end;
    text += fmt::format("{}{}-{}", begin == 0 ? "" : ",", topology.SlotsOf(vnodes[begin]).first,
                        topology.SlotsOf(vnodes[end - 1]).second);
  }
  return text;
}

void TellLost(const std::vector<std::string>& lost, const std::vector<std::string>& outdated,
              const Topology& topology, ReplyWriter& reply) {
  reply.Array(lost.size());
  for (const std::string& id : lost) {
    const NodeInfo& node = topology.nodes()[*topology.IndexOf(id)];
    reply.Map(3);
    reply.Bulk("id");
    reply.Bulk(id);
    reply.Bulk("address");
    reply.Bulk(fmt::format("{}:{}", node.host, node.port != 0 ? node.port : node.tls_port));
    reply.Bulk("state");
    reply.Bulk(std::ranges::count(outdated, id) > 0 ? "outdated" : "unreachable");
  }
}

void TellRecoveryPlan(const ClusterView& view, const RollbackGuard& guard, ReplyWriter& reply) {
  if (const auto refusal = guard.refusal()) {
    return reply.Error(fmt::format(
        "ERR this node is outdated: recover at one that is not, such as that with the peer port {}",
        refusal->by));
  }
  const Topology& topology = view.topology();
  const std::vector<std::string> lost = UnreachedMembers(view);
  const RecoveryLoss loss = LossOfRecovery(topology, lost);
  const std::pair<std::string_view, size_t> numbers[] = {
      {"nodes", topology.nodes().size()},
      {"replicas", topology.replicas_wanted()},
      {"vnodes", topology.vnode_count()},
      {"vnodes-without-majority", loss.without_majority.size()},
      {"vnodes-at-risk", loss.at_risk.size()},
      {"vnodes-without-copy", loss.without_copy.size()},
      {"moving", topology.is_moving() ? 1 : 0}};
  reply.Map(3 + std::size(numbers));
  reply.Bulk("lost");
  TellLost(lost, guard.outdated(), topology, reply);
  for (const auto& [name, number] : numbers) {
    reply.Bulk(name);
    reply.Integer(static_cast<int64_t>(number));
  }
  reply.Bulk("slots-at-risk");
  reply.Bulk(SlotRangesOf(loss.at_risk, topology));
  reply.Bulk("slots-without-copy");
  reply.Bulk(SlotRangesOf(loss.without_copy, topology));
}

void Recover(Session& session, Args args, ReplyWriter& reply, uint64_t now_ms) {
  RollbackGuard& guard = session.server().shared().guard();
  if (args.size() == 2) return TellRecoveryPlan(session.node().view(), guard, reply);
  if (args.size() != 3 || !SameWord(args[2], "keep-old"))
    return reply.Error(SubcommandSyntax(args[1], "KINDRED"));
  guard.DeclareAmnesty(now_ms);
  reply.Simple("OK");
}

const CommandRow* ForceAtNode(Session&, Args args) {
  return args.size() > 2 && SameWord(args[2], "force") ? &kForceRow : nullptr;
}

AuditedCall AuditRecover(const CommandTable& commands, Args words) {
  return words.empty() ? AuditAsRead(commands, words) : AuditAsChange(commands, words);
}

constexpr SessionCommand kRecoveryCommands[] = {
    {.row = {.name = "kindred|recover",
             .arity = -2,
             .flags = kFlagAdmin | kFlagNoScript | kFlagNoMulti | kFlagStale,
             .summary = "Tells what is lost with the unreachable nodes. FORCE gives them up for "
                        "good, and KEEP-OLD accepts nodes whose data is outdated.",
             .since = "0.2.0",
             .group = "server",
             .complexity = "O(N) for N nodes and vnodes; data moves afterwards",
             .arguments = "[action=FORCE|KEEP-OLD] [node]...",
             .tips = "nondeterministic_output"},
     .run = Recover,
     .at_node = ForceAtNode,
     .audit = AuditRecover},
};

}  // namespace

std::span<const SessionCommand> RecoveryCommands() { return kRecoveryCommands; }

}  // namespace kindred
