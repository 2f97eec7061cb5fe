// CLIENT: what a client says of itself, and what is said of clients.
#include <algorithm>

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

void ClientList(Session& session, Args args, ReplyWriter& reply, uint64_t now_ms) {
  Clients& clients = session.server().clients();
  // ID by itself lists them in its order, and takes any number.
  if (args.size() > 3 && SameWord(args[2], "id")) {
    std::vector<uint64_t> ids;
    for (const std::string_view arg : args.subspan(3)) {
      const std::optional<int64_t> id = ParseInt64(arg);
      if (!id) break;
      ids.push_back(static_cast<uint64_t>(*id));
    }
    const size_t rest = args.size() - 3 - ids.size();
    if (rest == 0) return reply.Verbatim(clients.Those(ids, now_ms));
    if (rest == 1 || ids.empty()) return reply.Error(kInvalidClientId);
  }
  if (const auto filter =
          ParseClientFilter(session, args.subspan(2), /*skips_me=*/false, now_ms, reply))
    reply.Verbatim(clients.Fitting(*filter, now_ms));
}

constexpr CommandRow kClusterWideList = {
    .name = "client|list", .arity = -2, .kind = RowKind::kKeyspace};

// On the standalone port the cluster is one server, at which job queues look for their workers.
const CommandRow* ClientListAtNode(Session& session, Args args) {
  const bool is_by_type =
      args.size() == 4 && SameWord(args[2], "type") && ParseClientType(args[3]).has_value();
  const bool is_in_multi = session.client().queued.load(std::memory_order_relaxed) >= 0;
  if ((args.size() != 2 && !is_by_type) || is_in_multi || session.face() != Face::kPlain)
    return nullptr;
  return session.node().is_alone() ? nullptr : &kClusterWideList;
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
    if (is_name) session.JoinRoles();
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
             .summary = "Tells the number by which this node knows the caller.",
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
     .at_node = ClientListAtNode},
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
     .run = NoEvict},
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
