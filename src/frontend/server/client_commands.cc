// CLIENT: what a client says of itself, and what is said of clients.
#include <algorithm>
#include <map>

#include "base/number.h"
#include "clients/cluster_client.h"
#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "resp/errors.h"
#include "server/client_filters.h"
#include "server/command_families.h"
#include "session/client_words.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {

namespace {

void Id(Session& session, Args, ReplyWriter& reply, uint64_t) {
  reply.Integer(static_cast<int64_t>(session.client().id));
}

void ClientInfo(Session& session, Args, ReplyWriter& reply, uint64_t now_ms) {
  reply.Verbatim(session.server().clients().Line(session.client(), now_ms));
}

// Those that follow CLIENT LIST ID.
std::vector<uint64_t> ListedIds(Args args) {
  std::vector<uint64_t> ids;
  for (size_t i = 3; i < args.size() && SameWord(args[2], "id"); ++i) {
    const std::optional<int64_t> id = ParseInt64(args[i]);
    if (!id) break;
    ids.push_back(static_cast<uint64_t>(*id));
  }
  return ids;
}

// ID by itself lists the clients in its order, and takes any number.
bool ListsOnlyIds(Args args, const std::vector<uint64_t>& ids) {
  return !ids.empty() && ids.size() + 3 == args.size();
}

std::string InOrderOfIds(std::string_view lines, const std::vector<uint64_t>& ids) {
  std::map<std::string_view, std::string_view> by_id;
  for (size_t end = 0; (end = lines.find('\n')) != std::string_view::npos;
       lines.remove_prefix(end + 1))
    by_id[lines.substr(0, lines.find(' '))] = lines.substr(0, end + 1);
  std::string ordered;
  for (const uint64_t id : ids) {
    const auto line = by_id.find("id=" + std::to_string(id));
    if (line != by_id.end()) ordered += line->second;
  }
  return ordered;
}

void ClientList(Session& session, Args args, ReplyWriter& reply, uint64_t now_ms) {
  Clients& clients = session.server().clients();
  std::string remote;
  for (const auto& [peer, lines] : session.TakeMemberAnswers()) remote += lines;
  const std::vector<uint64_t> ids = ListedIds(args);
  if (ListsOnlyIds(args, ids))
    return reply.Verbatim(InOrderOfIds(clients.Those(ids, now_ms) + remote, ids));
  if (args.size() > 3 && SameWord(args[2], "id") && (ids.empty() || ids.size() + 4 == args.size()))
    return reply.Error(kInvalidClientId);
  const auto parsed = ParseClientFilter(session.server(), args.subspan(2), session.client().id,
                                        /*skips_me=*/false, now_ms);
  if (!parsed.ok()) return reply.Error(std::string(parsed.status().message()));
  reply.Verbatim(clients.Fitting(parsed->filter, now_ms) + remote);
}

// On the standalone port the cluster is one server, at which job queues look for their workers.
std::optional<std::string> ListQuestion(Session& session, Args args) {
  Server& server = session.server();
  if (const std::vector<uint64_t> ids = ListedIds(args); ListsOnlyIds(args, ids)) {
    if (std::ranges::all_of(ids, [&](uint64_t id) { return server.clients().Has(id); })) return {};
    return ClientQuestion(args);
  }
  const auto parsed = ParseClientFilter(server, args.subspan(2), 0, /*skips_me=*/false, 0);
  if (!parsed.ok()) return {};
  const bool asks = parsed->NamesClients() ? NamesRemoteClients(*parsed, server, session.face())
                                           : session.face() == Face::kPlain;
  if (!asks) return {};
  if (args.size() == 2) return "";
  if (args.size() == 4 && SameWord(args[2], "type")) return std::string(args[3]);
  return ClientQuestion(args);
}

std::string ListForMember(Server& server, Args args, Peer, uint64_t now_ms) {
  const Clients& clients = server.clients();
  if (const std::vector<uint64_t> ids = ListedIds(args); ListsOnlyIds(args, ids))
    return clients.Those(ids, now_ms);
  const auto parsed = ParseClientFilter(server, args.subspan(2), 0, /*skips_me=*/false, now_ms);
  if (!parsed.ok()) return {};
  return parsed->NamesClients() ? clients.Fitting(parsed->filter, now_ms)
                                : clients.Named(parsed->filter, now_ms);
}

void GetName(Session& session, Args, ReplyWriter& reply, uint64_t) {
  std::string name = session.server().clients().WordsOf(session.client()).name;
  if (name.empty()) {
    reply.Nil();
  } else {
    reply.Bulk(name);
  }
}

void SetName(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  if (!IsClientWord(args[2])) {
    reply.Error(kInvalidClientName);
    return;
  }
  SetClientName(session, args[2]);
  reply.Simple("OK");
}

void SetInfo(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  bool is_name = SameWord(args[2], "lib-name");
  if (!is_name && !SameWord(args[2], "lib-ver")) {
    reply.Error(UnrecognizedOption(args[2]));
  } else if (!IsClientWord(args[3])) {
    reply.Error(InvalidClientAttribute(is_name ? "lib-name" : "lib-ver"));
  } else {
    session.server().clients().ChangeWords(session.client(), [&](ClientWords& words) {
      (is_name ? words.library_name : words.library_version) = args[3];
    });
    if (is_name && args[3].starts_with("SE.Redis")) session.JoinRoles();
    if (is_name && session.cluster_client() != nullptr) {
      session.cluster_client()->OnLibraryName(args[3]);
    }
    reply.Simple("OK");
  }
}

// Valkey's only capability is to follow a replica's redirections, and here every node serves all.
void Capabilities(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  if (std::ranges::any_of(args, [](std::string_view word) { return SameWord(word, "redirect"); })) {
    session.server().clients().ChangeWords(
        session.client(), [](ClientWords& words) { words.follows_redirects = true; });
  }
  reply.Simple("OK");
}

void SetSwitch(std::string_view word, std::atomic<bool>* which, ReplyWriter& reply) {
  bool on = SameWord(word, "on");
  if (!on && !SameWord(word, "off")) {
    reply.Error(kSyntax);
    return;
  }
  which->store(on, std::memory_order_relaxed);
  reply.Simple("OK");
}

void NoEvict(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  SetSwitch(args[2], &session.client().no_evict, reply);
}

// It shows in CLIENT LIST, and no more: what is read is used all the same.
void NoTouch(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  SetSwitch(args[2], &session.client().no_touch, reply);
}

void ChangePipelineOrder(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  if (args.size() == 2) return reply.Bulk(session.has_strict_order() ? "strict" : "slot");
  const bool is_strict = SameWord(args[2], "strict");
  if (args.size() > 3 || (!is_strict && !SameWord(args[2], "slot"))) return reply.Error(kSyntax);
  session.set_order(is_strict ? PipelineOrder::kStrict : PipelineOrder::kSlot);
  reply.Simple("OK");
}

constexpr uint32_t kAnyTime = kFlagNoScript | kFlagLoading | kFlagStale;

constexpr SessionCommand kClientCommands[] = {
    {.row = {.name = "client",
             .arity = -2,
             .summary = "Groups the subcommands that inspect and control connections.",
             .since = "2.4.0",
             .group = "connection",
             .complexity = "See each subcommand"},
     .has_subcommands = true},
    {.row = {.name = "client|id",
             .arity = 2,
             .flags = kAnyTime,
             .acl = kAclConnection,
             .summary = "Tells the number by which all nodes know the caller.",
             .since = "5.0.0",
             .group = "connection",
             .complexity = "O(1)"},
     .run = Id},
    {.row = {.name = "client|info",
             .arity = 2,
             .flags = kAnyTime,
             .acl = kAclConnection,
             .summary = "Shows the caller's own line of CLIENT LIST.",
             .since = "6.2.0",
             .group = "connection",
             .complexity = "O(1)",
             .tips = "nondeterministic_output"},
     .run = ClientInfo},
    {.row = {.name = "client|list",
             .arity = -2,
             .flags = kFlagAdmin | kAnyTime,
             .acl = kAclConnection,
             .summary = "Describes connected clients, one on each line.",
             .since = "2.4.0",
             .group = "connection",
             .complexity = "O(N) for N clients",
             .arguments =
                 "[client-type=TYPE <NORMAL|MASTER|REPLICA|PUBSUB>] [ID client-id:integer]...",
             .tips = "nondeterministic_output"},
     .run = ClientList,
     .question = ListQuestion,
     .for_member = ListForMember,
     .audit = AuditAsRead},
    {.row = {.name = "client|getname",
             .arity = 2,
             .flags = kAnyTime,
             .acl = kAclConnection,
             .summary = "Reads the label that CLIENT SETNAME has set.",
             .since = "2.6.9",
             .group = "connection",
             .complexity = "O(1)"},
     .run = GetName},
    {.row = {.name = "client|setname",
             .arity = 3,
             .flags = kAnyTime,
             .acl = kAclConnection,
             .summary = "Gives the caller a label that CLIENT LIST shows.",
             .since = "2.6.9",
             .group = "connection",
             .complexity = "O(1)",
             .arguments = "connection-name",
             .tips = "request_policy:all_nodes response_policy:all_succeeded"},
     .run = SetName},
    {.row = {.name = "client|setinfo",
             .arity = 4,
             .flags = kAnyTime,
             .acl = kAclConnection,
             .summary = "Records the name or version of the caller's library.",
             .since = "7.2.0",
             .group = "connection",
             .complexity = "O(1)",
             .arguments = "attr=LIB-NAME libname|LIB-VER libver",
             .tips = "request_policy:all_nodes response_policy:all_succeeded"},
     .run = SetInfo},
    {.row = {.name = "client|capa",
             .arity = -3,
             .flags = kAnyTime | kFlagAllowBusy,
             .acl = kAclConnection,
             .summary = "Names what the caller's library can do. No capability changes anything.",
             .since = "8.0.0",
             .group = "connection",
             .complexity = "O(1)",
             .arguments = "capability..."},
     .run = Capabilities},
    {.row = {.name = "client|no-evict",
             .arity = 3,
             .flags = kFlagAdmin | kAnyTime,
             .acl = kAclConnection,
             .summary = "Exempts the caller from being disconnected at maxmemory-clients.",
             .since = "7.0.0",
             .group = "connection",
             .complexity = "O(1)",
             .arguments = "enabled=ON|OFF"},
     .run = NoEvict,
     .audit = AuditAsRead},
    {.row = {.name = "client|no-touch",
             .arity = 3,
             .flags = kAnyTime,
             .acl = kAclConnection,
             .summary = "Switches the caller's no-touch flag on or off.",
             .since = "7.2.0",
             .group = "connection",
             .complexity = "O(1)",
             .arguments = "enabled=ON|OFF"},
     .run = NoTouch},
    {.row = {.name = "client|pipeline-order",
             .arity = -2,
             .flags = kAnyTime,
             .acl = kAclConnection,
             .summary = "Sets or tells which of the caller's pipelined commands keep their order.",
             .since = "0.2.0",
             .group = "connection",
             .complexity = "O(1)",
             .arguments = "[order=SLOT|STRICT]"},
     .run = ChangePipelineOrder},
};

}  // namespace

std::span<const SessionCommand> ClientCommands() { return kClientCommands; }

}  // namespace kindred
