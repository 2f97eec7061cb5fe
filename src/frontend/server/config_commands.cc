// CONFIG.
#include <memory>
#include <utility>

#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "config/options.h"
#include "request/error_reply.h"
#include "resp/errors.h"
#include "server/command_families.h"
#include "server/help.h"
#include "session/server.h"
#include "session/session.h"
#include "stats/command_log.h"

namespace kindred {
namespace {

void ConfigGet(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  auto pairs = session.server().ConfigGet(args.subspan(2));
  reply.Map(pairs.size());
  for (const auto& [name, value] : pairs) {
    reply.Bulk(name);
    reply.Bulk(value);
  }
}

// The default user's password is the whole cluster's. The other options of the command are set when
// the cluster has taken it.
void SetWithPassword(Session& session, Args names_and_values, std::string_view password,
                     ReplyWriter& reply) {
  Server& server = session.server();
  if (auto error = server.WhyNotConfigSet(names_and_values)) return reply.Error(*error);
  RosterChange change = server.acl_sources().SetRequirepass(password);
  change.on_done = [&server, first = std::move(change.on_done),
                    owned = std::make_shared<OwnedArgs>(names_and_values)](std::string* answer) {
    first(answer);
    if (auto error = server.ConfigSet(owned->args())) *answer = ErrorReply(*error, 2);
  };
  session.ChangeRoster(std::move(change));
}

void ConfigSet(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  if (args.size() % 2 != 0) return reply.Error(kSyntax);
  const Args names_and_values = args.subspan(2);
  bool sets_events = false;
  bool sets_fsync = false;
  for (size_t i = 0; i < names_and_values.size(); i += 2) {
    if (SameWord(names_and_values[i], "requirepass")) {
      return SetWithPassword(session, names_and_values, names_and_values[i + 1], reply);
    }
    sets_events = sets_events || SameWord(names_and_values[i], "notify-keyspace-events");
    sets_fsync = sets_fsync || SameWord(names_and_values[i], "appendfsync");
  }
  if (auto error = session.server().ConfigSet(names_and_values)) return reply.Error(*error);
  if (sets_events || sets_fsync)
    session.HoldReplyUntil(session.server().shared().store().last_sequence());
  if (sets_events) session.HoldReplyUntilHeard();
  reply.Simple("OK");
}

void ConfigResetStat(Session& session, Args, ReplyWriter& reply, uint64_t) {
  session.server().ResetStatistics();
  reply.Simple("OK");
}

void ConfigRewrite(Session& session, Args, ReplyWriter& reply, uint64_t) {
  if (auto error = session.server().ConfigRewrite()) {
    reply.Error(*error);
  } else {
    reply.Simple("OK");
  }
}

bool CheckColocate(Args args, ReplyWriter& reply) {
  if (args.size() == 4) return true;
  reply.Error(ConfigSetFailed("colocate", "it is the whole cluster's: set it by itself"));
  return false;
}

// What the nodes have to agree on (cluster/members_colocation.cc).
constexpr CommandRow kSetColocate = {
    .name = "config|set", .arity = -4, .kind = RowKind::kKeyspace, .check = CheckColocate};

const CommandRow* AtNode(Session&, Args args) {
  for (size_t i = 2; i < args.size(); i += 2) {
    if (SameWord(args[i], "colocate")) return &kSetColocate;
  }
  return nullptr;
}

// The names of the options, without their values.
AuditedCall AuditConfigSet(const CommandTable&, Args words) {
  AuditedCall call;
  for (size_t i = 0; i < words.size(); i += 2) {
    const OptionRow* option = FindOption(words[i]);
    call.Show(option != nullptr ? option->name : kRedacted);
  }
  return call;
}

constexpr std::string_view kConfigHelp[] = {
    "GET <pattern>",
    "    Reads the settings whose names fit glob patterns.",
    "SET <directive> <value>",
    "    Changes settings without a restart.",
    "RESETSTAT",
    "    Sets this node's INFO counters back to zero.",
    "REWRITE",
    "    Updates this node's settings file with the values in use.",
};

void ConfigHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kConfigHelp, reply);
}

constexpr uint32_t kAdminAnyTime = kFlagAdmin | kFlagNoScript | kFlagLoading | kFlagStale;

constexpr SessionCommand kConfigCommands[] = {
    {.row = {.name = "config",
             .arity = -2,
             .summary = "Groups the subcommands that read and change settings.",
             .since = "2.0.0",
             .group = "server",
             .complexity = "See each subcommand"},
     .has_subcommands = true},
    {.row = {.name = "config|get",
             .arity = -3,
             .flags = kAdminAnyTime,
             .summary = "Reads the settings whose names fit glob patterns.",
             .since = "2.0.0",
             .group = "server",
             .complexity = "O(N) for N options",
             .arguments = "parameter..."},
     .run = ConfigGet,
     .audit = AuditAsRead},
    {.row = {.name = "config|set",
             .arity = -4,
             .flags = kAdminAnyTime,
             .summary = "Changes settings without a restart.",
             .since = "2.0.0",
             .group = "server",
             .complexity = "O(N) for N options",
             .arguments = "data={parameter value}...",
             .tips = "request_policy:all_nodes response_policy:all_succeeded"},
     .run = ConfigSet,
     .at_node = AtNode,
     .audit = AuditConfigSet},
    {.row = {.name = "config|resetstat",
             .arity = 2,
             .flags = kAdminAnyTime,
             .summary = "Sets this node's INFO counters back to zero.",
             .since = "2.0.0",
             .group = "server",
             .complexity = "O(1)",
             .tips = "request_policy:all_nodes response_policy:all_succeeded"},
     .run = ConfigResetStat},
    {.row = {.name = "config|rewrite",
             .arity = 2,
             .flags = kAdminAnyTime,
             .summary = "Updates this node's settings file with the values in use.",
             .since = "2.8.0",
             .group = "server",
             .complexity = "O(1)",
             .tips = "request_policy:all_nodes response_policy:all_succeeded"},
     .run = ConfigRewrite},
    {.row = HelpRow("config|help", "5.0.0", "server"), .run = ConfigHelp},
};

}  // namespace

std::span<const SessionCommand> ConfigCommands() { return kConfigCommands; }

}  // namespace kindred
