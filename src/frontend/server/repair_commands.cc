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

void TellRepair(const RepairReport& report, bool disk_fails, ReplyWriter& reply) {
  const std::pair<std::string_view, uint64_t> fields[] = {
      {"number", report.number},
      {"running", report.is_running ? 1 : 0},
      {"nodes", report.nodes},
      {"nodes-away", report.nodes_away},
      {"vnodes", report.vnodes},
      {"vnodes-left", report.vnodes_left},
      {"keys", report.keys},
      {"keys-differing", report.differing},
      {"keys-healed", report.healed},
      {"deep", report.is_deep ? 1 : 0},
      {"vnodes-to-scrub", report.vnodes_to_scrub},
      {"wrong-digests", report.wrong_digests},
      {"disk-fails", disk_fails ? 1 : 0},
  };
  reply.Map(std::size(fields));
  for (const auto& [name, value] : fields) {
    reply.Bulk(name);
    reply.Integer(static_cast<int64_t>(value));
  }
}

void Repair(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  RequestedRepair& repair = session.server().shared().requested_repair();
  const bool disk_fails = session.server().shared().disk().failed();
  if (args.size() == 3 && SameWord(args[2], "status")) {
    TellRepair(repair.report(), disk_fails, reply);
  } else if (args.size() == 3 && SameWord(args[2], "deep")) {
    TellRepair(repair.Request(/*is_deep=*/true), disk_fails, reply);
  } else if (args.size() > 2) {
    reply.Error(SubcommandSyntax(args[1], "KINDRED"));
  } else if (session.node().view().has_single_copies()) {
    reply.Error(kNobodyToCompareWith);
  } else {
    TellRepair(repair.Request(), disk_fails, reply);
  }
}

AuditedCall AuditRepair(const CommandTable& commands, Args words) {
  const bool asks = !words.empty() && SameWord(words[0], "status");
  return asks ? AuditAsRead(commands, words) : AuditAsChange(commands, words);
}

constexpr std::string_view kRepairHelp[] = {
    "REPAIR [STATUS|DEEP]",
    "    Compare this node's data with the other replicas, and repair differences.",
    "    Returns at once; STATUS only reports the progress of the last repair.",
    "    DEEP first reads all files and records of this node, to find damage.",
    "HOT [<count>]",
    "    Return the keys that this node's clients use most (default: 10).",
    "REPORT LOAD|SLOWLOG|HOT|INDEXES <count>",
    "    Return the recent load, the slow log, the hot keys or the indexes of all nodes.",
    "JOIN <host:peerport>",
    "    Join this empty, single node to the cluster of that member.",
    "    Returns at once; join_trouble in INFO reports a failure.",
    "REPLACE <node> <host:peerport>",
    "    Like JOIN, but replace a lost member.",
    "LEAVE <node> [<node> ...] [FORCE]",
    "    Move the nodes' data to the others, and remove them from the cluster.",
    "    FORCE is needed if fewer nodes than replicas would remain.",
    "GIVE-UP <node>",
    "    Treat a dead node's disk as lost, so that tombstones are collected without it.",
    "    Writes that only it has are lost. If it returns, it is refilled.",
    "WEIGHT <node> <number> | ZONE <node> <zone> | REPLICAS <number> | REBALANCE",
    "    Redistribute the data. A node is named by a prefix of its id.",
    "PRIMARY-ZONE <zone>",
    "    Keep the primaries of all keys in that zone while it is up. An empty name ends it.",
    "CANCEL",
    "    Undo the change whose data is moving.",
    "PLAN <change>",
    "    Tell what one of these would move, and change nothing.",
    "FINALIZE",
    "    Enable the data formats of this release. No node can go back to the previous one then.",
    "RECOVER [FORCE [<node> ...] | KEEP-OLD]",
    "    Tell what is lost with the unreachable nodes. FORCE gives them up for good.",
    "    KEEP-OLD accepts nodes whose data has gone back in time.",
    "WRITES [REFUSE|ALLOW]",
    "    Tell or set whether all nodes refuse writes, as after a switch-over.",
    "FEED <cursor> [FINAL]",
    "    List the keys that have changed in the cluster since the cursor, which is 0 at first.",
    "EXPIRY [SUSPEND <name> <ms> | RENEW <name> <ms> | RESUME <name>]",
    "    List, begin, extend or end the suspensions of expiry that imports need.",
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
             .complexity = "See each subcommand"},
     .has_subcommands = true},
    {.row = {.name = "kindred|repair",
             .arity = -2,
             .flags = kFlagAdmin | kFlagNoScript | kFlagStale,
             .summary = "Starts comparing the node's data with the other replicas and repairing "
                        "differences, and returns the progress; STATUS only returns the progress, "
                        "and DEEP first scrubs all data.",
             .since = "0.1.0",
             .group = "server",
             .complexity = "O(1); the repair then reads the ranges in which replicas differ",
             .arguments = "[mode=STATUS|DEEP]"},
     .run = Repair,
     .audit = AuditRepair},
    {.row = HelpRow("kindred|help", "0.1.0", "server"), .run = RepairHelp},
};

}  // namespace

std::span<const SessionCommand> RepairCommands() { return kRepairCommands; }

}  // namespace kindred
