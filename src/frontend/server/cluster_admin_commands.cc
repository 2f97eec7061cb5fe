// CLUSTER: the subcommands with which an administrator of a Redis Cluster deals out slots and
// masters. Here the nodes do that themselves: none of them is taken, each says so. (CLUSTER MEET is
// in member_commands.cc.)
#include "absl/strings/ascii.h"
#include "clients/session_errors.h"
#include "server/command_families.h"

namespace kindred {
namespace {

void NotSupported(Session&, Args args, ReplyWriter& reply, uint64_t) {
  reply.Error(ClusterNotSupported(absl::AsciiStrToUpper({args[1].data(), args[1].size()})));
}

constexpr SessionCommand Admin(std::string_view name, int arity, std::string_view since,
                               std::string_view summary, std::string_view complexity,
                               std::string_view arguments = {}, std::string_view tips = {}) {
  CommandRow row;
  row.name = name;
  row.arity = arity;
  row.flags = kFlagNoAsyncLoading | kFlagAdmin | kFlagStale;
  row.summary = summary;
  row.since = since;
  row.group = "cluster";
  row.complexity = complexity;
  row.arguments = arguments;
  row.tips = tips;
  SessionCommand command;
  command.row = row;
  command.run = NotSupported;
  command.cluster_only = true;
  return command;
}

constexpr SessionCommand ClusterAdminReset() {
  SessionCommand command =
      Admin("cluster|reset", -2, "3.0.0", "Is refused: use KINDRED LEAVE to take a member out.",
            "O(1), as it is refused", "[reset-type=HARD|SOFT]");
  command.row.flags = kFlagAdmin | kFlagStale | kFlagNoScript;
  return command;
}

constexpr std::string_view kBySlot = "O(1), as it is refused";
constexpr std::string_view kByRange = "O(1), as it is refused";

constexpr SessionCommand kClusterAdminCommands[] = {
    Admin("cluster|addslots", -3, "3.0.0", "Is refused: Kindred places slots by itself.", kBySlot,
          "slot:integer..."),
    Admin("cluster|addslotsrange", -4, "7.0.0", "Is refused: Kindred places slots by itself.",
          kByRange, "range={start-slot:integer end-slot:integer}..."),
    Admin("cluster|bumpepoch", 2, "3.0.0", "Is refused: Kindred numbers its epochs by itself.",
          "O(1)", {}, "nondeterministic_output"),
    Admin("cluster|delslots", -3, "3.0.0", "Is refused: Kindred places slots by itself.", kBySlot,
          "slot:integer..."),
    Admin("cluster|delslotsrange", -4, "7.0.0", "Is refused: Kindred places slots by itself.",
          kByRange, "range={start-slot:integer end-slot:integer}..."),
    Admin("cluster|failover", -2, "3.0.0", "Is refused: primaries fail over automatically.", "O(1)",
          "[options=FORCE|TAKEOVER]"),
    Admin("cluster|flushslots", 2, "3.0.0", "Is refused: Kindred places slots by itself.", "O(1)"),
    Admin("cluster|forget", 3, "3.0.0", "Is refused: use KINDRED LEAVE.", "O(1)", "node-id"),
    Admin("cluster|replicate", 3, "3.0.0", "Is refused: Kindred places replicas by itself.", "O(1)",
          "node-id"),
    ClusterAdminReset(),
    Admin("cluster|saveconfig", 2, "3.0.0",
          "Is refused: the topology is saved whenever it changes.", "O(1)"),
    Admin("cluster|set-config-epoch", 3, "3.0.0",
          "Is refused: Kindred numbers its epochs by itself.", "O(1)", "config-epoch:integer"),
    Admin("cluster|setslot", -4, "3.0.0", "Is refused: Kindred places slots by itself.", "O(1)",
          "slot:integer subcommand=IMPORTING node-id|MIGRATING node-id|NODE node-id|STABLE"),
};

}  // namespace

std::span<const SessionCommand> ClusterAdminCommands() { return kClusterAdminCommands; }

}  // namespace kindred
