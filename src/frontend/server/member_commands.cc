// KINDRED LEAVE, WEIGHT, ZONE, REPLICAS, REBALANCE, GIVE-UP and CANCEL: what an administrator wants
// the cluster to be. The nodes agree on it (cluster/members_requested.cc); KINDRED PLAN tells what
// it would move. KINDRED JOIN and REPLACE, and CLUSTER MEET, have this node join one.
#include <arpa/inet.h>

#include <map>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "base/number.h"
#include "clients/cluster_replies.h"
#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "fmt/format.h"
#include "request/awaited_members.h"
#include "server/command_families.h"
#include "server/help.h"
#include "server/joining.h"
#include "session/server.h"
#include "session/session.h"
#include "topology/moves.h"

namespace kindred {
namespace {

void Plan(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  const ClusterView& view = session.node().view();
  const Topology& topology = view.topology();
  std::vector<std::string> words(args.begin() + 2, args.end());
  words.front() = absl::AsciiStrToLower(words.front());
  if (words.front() == "leave" && SameWord(words.back(), "force")) words.pop_back();
  const auto target = PlanWanted(topology, words);
  if (!target.ok()) return reply.Error("ERR " + std::string(target.status().message()));
  if (words.front() == "give-up") {
    const Peer lost = view.PeerOfNode(*topology.IndexOf(*IdOfMember(topology, words[1])));
    for (const std::string& why : {WhyNotToGiveUp(view, lost), WhyNotToReplace(view, lost)}) {
      if (!why.empty()) return reply.Error("ERR " + why);
    }
  }
  const bool moves_data = words.front() != "cancel" && words.front() != "give-up";
  const auto possible = moves_data ? PlanAroundGone(view, *target) : target;
  if (!possible.ok()) return reply.Error("ERR " + std::string(possible.status().message()));
  std::map<std::string, uint32_t> left_out;
  for (const NodeMoves& node : MovesBetween(*possible, *target)) left_out[node.id] = node.gets;
  const std::vector<NodeMoves> moves =
      MovesBetween(topology, words.front() == "give-up" ? topology : *possible);
  reply.Array(moves.size());
  for (const NodeMoves& node : moves) {
    reply.Map(left_out[node.id] == 0 ? 4 : 5);
    reply.Bulk("node");
    reply.Bulk(node.id);
    reply.Bulk("replicas-before");
    reply.Integer(node.before);
    reply.Bulk("replicas-after");
    reply.Integer(node.after);
    reply.Bulk("replicas-moved-here");
    reply.Integer(node.gets);
    if (left_out[node.id] == 0) continue;
    reply.Bulk("replicas-left-out");
    reply.Integer(left_out[node.id]);
  }
}

void JoinMember(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  JoinCluster(session, std::string(args[2]), "", reply);
}

void Replace(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  JoinCluster(session, std::string(args[3]), absl::AsciiStrToLower(std::string(args[2])), reply);
}

bool IsAddress(const std::string& text) {
  in6_addr address{};
  return inet_pton(AF_INET, text.c_str(), &address) == 1 ||
         inet_pton(AF_INET6, text.c_str(), &address) == 1;
}

// CLUSTER MEET ip port [bus-port], the latter being the peer-port. If it is not told it is as far
// from the port as this node's own: a cluster's nodes are configured alike.
void Meet(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  if (args.size() > 5) return reply.Error(SubcommandSyntax(args[1], "CLUSTER"));
  const std::string host(args[2]);
  const auto port = ParseInt64(args[3]);
  if (!port) return reply.Error(fmt::format("ERR Invalid TCP base port specified: {}", args[3]));
  const Ports& own = session.server().ports();
  const int own_face = session.client().tls ? own.tls_cluster : own.cluster;
  const auto peer_port = args.size() == 5 ? ParseInt64(args[4]) : *port + own.peer - own_face;
  if (!peer_port)
    return reply.Error(fmt::format("ERR Invalid TCP bus port specified: {}", args[4]));
  const auto is_port = [](int64_t number) { return number >= 1 && number <= 65535; };
  if (!IsAddress(host) || !is_port(*port) || !is_port(*peer_port)) {
    return reply.Error(fmt::format("ERR Invalid node address specified: {}:{}", host, args[3]));
  }
  const bool is_v6 = host.find(':') != std::string::npos;
  const std::string name = is_v6 ? fmt::format("[{}]", host) : host;
  JoinCluster(session, fmt::format("{}:{}", name, *peer_port), "", reply);
}

constexpr std::string_view kSince = "0.2.0";

constexpr SessionCommand Wanted(std::string_view name, int arity, std::string_view summary,
                                std::string_view arguments, std::string_view since = kSince) {
  CommandRow row;
  row.name = name;
  row.arity = arity;
  row.flags = kFlagAdmin | kFlagNoScript | kFlagStale;
  row.kind = RowKind::kKeyspace;
  row.summary = summary;
  row.since = since;
  row.group = "server";
  row.complexity = "O(N) for N nodes and vnodes; data moves afterwards";
  row.arguments = arguments;
  SessionCommand command;
  command.row = row;
  return command;
}

constexpr SessionCommand Joins(std::string_view name, int arity, SessionHandler run,
                               std::string_view summary, std::string_view arguments) {
  SessionCommand command = Wanted(name, arity, summary, arguments);
  command.row.kind = RowKind::kSession;
  command.row.complexity = "O(1); the node restarts, and data moves afterwards";
  command.run = run;
  command.after_all = true;
  return command;
}

constexpr SessionCommand kFinalize =
    Wanted("kindred|finalize", 2,
           "Finalizes an upgrade: enables new data formats, and ends the way back.", {}, "0.4.0");

// A cluster is not to be finalized with links that would stay plain.
const CommandRow* FinalizeAtNode(Session& session, Args) {
  return session.server().host().peer_tls().trouble.empty() ? &kFinalize.row : nullptr;
}

void RefuseToFinalize(Session& session, Args, ReplyWriter& reply, uint64_t) {
  reply.Error(
      fmt::format("ERR the nodes cannot link by TLS: {}; replace the certificates that `kindred "
                  "status` names, or set tls-cluster no",
                  session.server().host().peer_tls().trouble));
}

constexpr SessionCommand Finalizes() {
  SessionCommand command = kFinalize;
  command.row.kind = RowKind::kSession;
  command.run = RefuseToFinalize;
  command.at_node = FinalizeAtNode;
  return command;
}

void TellPlacement(Session& session, Args, ReplyWriter& reply, uint64_t) {
  WritePlacement(session.node().view(), reply);
}

constexpr SessionCommand kMemberCommands[] = {
    {.row = {.name = "cluster|meet",
             .arity = -4,
             .flags = kFlagNoAsyncLoading | kFlagAdmin | kFlagStale,
             .summary = "Makes this node, if it is empty and alone, join another's cluster.",
             .since = "3.0.0",
             .group = "cluster",
             .complexity = "O(1)",
             .arguments = "ip port:integer [cluster-bus-port:integer]"},
     .run = Meet,
     .after_all = true,
     .cluster_only = true},
    Joins("kindred|join", 3, JoinMember,
          "Joins this empty, single node to the cluster of the member at that peer address.",
          "member"),
    Joins("kindred|replace", 4, Replace, "Makes this empty, single node replace a lost member.",
          "node member"),
    Wanted("kindred|leave", -3,
           "Moves the nodes' data to the others, and removes them from the cluster. It needs FORCE "
           "if fewer nodes than replicas would remain.",
           "node... [FORCE]"),
    Wanted("kindred|give-up", 3,
           "Treats a dead node's disk as lost, so that tombstones are collected without it.",
           "node", "0.3.0"),
    Wanted("kindred|weight", 4, "Changes a node's share of the data.", "node weight:integer"),
    Wanted("kindred|zone", 4, "Sets a node's zone, and rebalances the data.", "node zone"),
    Wanted(
        "kindred|primary-zone", 3,
        "Keeps the primaries of all keys in a zone while it is up; an empty name turns this off.",
        "zone"),
    Wanted("kindred|replicas", 3, "Sets the number of replicas of each key.", "replicas:integer"),
    Wanted("kindred|rebalance", 2, "Redistributes the data according to the nodes' weights.", {}),
    Wanted("kindred|cancel", 2, "Undoes the change whose data is moving.", {}),
    Finalizes(),
    {.row = {.name = "kindred|plan",
             .arity = -3,
             .flags = kFlagAdmin | kFlagNoScript | kFlagStale,
             .summary = "Tells how many replicas of vnodes such a change would move to which node, "
                        "and changes nothing.",
             .since = kSince,
             .group = "server",
             .complexity = "O(N) for N nodes and vnodes",
             .arguments = "change argument..."},
     .run = Plan,
     .audit = AuditAsRead},
    {.row = {.name = "kindred|placement",
             .arity = 2,
             .flags = kFlagNoScript | kFlagStale,
             .summary = "Lists the replicas of all slots, in the form of CLUSTER SHARDS.",
             .since = "0.2.0",
             .group = "server",
             .complexity = "O(N) for N vnodes",
             .tips = "nondeterministic_output"},
     .run = TellPlacement},
};

}  // namespace

std::span<const SessionCommand> MemberCommands() { return kMemberCommands; }

}  // namespace kindred
