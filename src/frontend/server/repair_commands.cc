// KINDRED: what an administrator can have a node do that Redis has no word for.
#include <iterator>
#include <utility>

#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "server/command_families.h"
#include "server/help.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

void TellRepair(const RepairReport& report, ReplyWriter& reply) {
  const std::pair<std::string_view, uint64_t> fields[] = {
      {"number", report.number},      {"running", report.is_running ? 1 : 0},
      {"nodes", report.nodes},        {"nodes-away", report.nodes_away},
      {"vnodes", report.vnodes},      {"vnodes-left", report.vnodes_left},
      {"keys", report.keys},          {"keys-differing", report.differing},
      {"keys-healed", report.healed},
  };
  reply.Map(std::size(fields));
  for (const auto& [name, value] : fields) {
    reply.Bulk(name);
    reply.Integer(static_cast<int64_t>(value));
  }
}

void Repair(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  RequestedRepair& repair = session.server().shared().requested_repair();
  if (args.size() == 3 && SameWord(args[2], "status")) {
    TellRepair(repair.report(), reply);
  } else if (args.size() > 2) {
    reply.Error(SubcommandSyntax(args[1], "KINDRED"));
  } else if (session.node().view().has_single_copies()) {
    reply.Error(kNobodyToCompareWith);
  } else {
    TellRepair(repair.Request(), reply);
  }
}

constexpr std::string_view kRepairHelp[] = {
    "REPAIR [STATUS]",
    "    Compare all that this node holds with the other replicas, and heal what differs.",
    "    Returns at once; with STATUS it only tells how far the last one is.",
    "HOT [<count>]",
    "    Return the keys that this node's clients name most (default: 10).",
    "REPORT LOAD|SLOWLOG|HOT <count>",
    "    Return the load of the last seconds, the slow log or the hot keys of all nodes.",
    "JOIN <host:peerport>",
    "    Have this node, which runs alone and is empty, join the cluster of the member there.",
    "    Returns at once; join_trouble in INFO tells if nothing has come of it.",
    "REPLACE <node> <host:peerport>",
    "    The same, in the place of a member that is gone.",
    "LEAVE <node>",
    "    Have a node hand over all that it holds, and leave the cluster.",
    "WEIGHT <node> <number> | ZONE <node> <zone> | REPLICAS <number> | REBALANCE",
    "    Deal the data to the nodes anew. A node is named by the beginning of its id.",
    "PRIMARY-ZONE <zone>",
    "    Keep the primaries of all keys in that zone while it is up. An empty name ends it.",
    "PLAN <change>",
    "    Tell what one of these would move, and change nothing.",
    "PLACEMENT",
    "    List the replicas of all slots.",
};

void RepairHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kRepairHelp, reply);
}

constexpr SessionCommand kRepairCommands[] = {
    {.row = {.name = "kindred",
             .arity = -2,
             .summary = "Groups the subcommands that administer the cluster.",
             .since = "0.1.0",
             .group = "server",
             .complexity = "Depends on subcommand."},
     .has_subcommands = true},
    {.row = {.name = "kindred|repair",
             .arity = -2,
             .flags = kFlagAdmin | kFlagNoScript | kFlagStale,
             .summary = "Has the node compare all that it holds with the other replicas and heal "
                        "what differs, and returns at once how far it is; with STATUS it only "
                        "returns that.",
             .since = "0.1.0",
             .group = "server",
             .complexity = "O(1); what it begins reads the ranges of which replicas hold different "
                           "records.",
             .arguments = "[STATUS]"},
     .run = Repair},
    {.row = HelpRow("kindred|help", "0.1.0", "server"), .run = RepairHelp},
};

}  // namespace

std::span<const SessionCommand> RepairCommands() { return kRepairCommands; }

}  // namespace kindred
