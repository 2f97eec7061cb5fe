// COMMANDLOG of Valkey 8.1: the slow log, and the logs of large requests and large replies.
#include <optional>

#include "base/number.h"
#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "server/command_families.h"
#include "server/help.h"
#include "session/node_report.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

// Null: there is no such log, and an error is written.
CommandLog* CommandLogNamed(Session& session, std::string_view name, ReplyWriter& reply) {
  CommandLogs& logs = session.server().command_logs();
  if (SameWord(name, "slow")) return &logs.slow;
  if (SameWord(name, "large-request")) return &logs.large_requests;
  if (SameWord(name, "large-reply")) return &logs.large_replies;
  reply.Error("ERR type should be one of the following: slow, large-request, large-reply");
  return nullptr;
}

void CommandlogGet(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  const int64_t count = ParseInt64(args[2]).value_or(-2);
  if (count < -1) return reply.Error(kSlowLogCount);
  if (const CommandLog* log = CommandLogNamed(session, args[3], reply))
    WriteCommandLog(*log, static_cast<size_t>(count), reply);
}

void CommandlogLen(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  if (const CommandLog* log = CommandLogNamed(session, args[2], reply))
    reply.Integer(static_cast<int64_t>(log->size()));
}

void CommandlogReset(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  CommandLog* const log = CommandLogNamed(session, args[2], reply);
  if (log == nullptr) return;
  log->Reset();
  reply.Simple("OK");
}

constexpr std::string_view kCommandlogHelp[] = {
    "GET <count> (SLOW|LARGE-REQUEST|LARGE-REPLY)",
    "    Lists the newest commands of one log, as SLOWLOG GET does; -1 lists all.",
    "    The logs of large commands have bytes in the place of microseconds.",
    "LEN (SLOW|LARGE-REQUEST|LARGE-REPLY)",
    "    Tells how many commands one log holds.",
    "RESET (SLOW|LARGE-REQUEST|LARGE-REPLY)",
    "    Empties one log.",
};

void CommandlogHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kCommandlogHelp, reply);
}

constexpr uint32_t kCommandlogFlags = kFlagAdmin | kFlagLoading | kFlagStale;

constexpr SessionCommand kCommandlogCommands[] = {
    {.row = {.name = "commandlog",
             .arity = -2,
             .summary = "Groups the subcommands that report slow and large commands.",
             .since = "8.1.0",
             .group = "server",
             .complexity = "See each subcommand"},
     .has_subcommands = true},
    {.row = {.name = "commandlog|get",
             .arity = 4,
             .flags = kCommandlogFlags,
             .summary = "Lists recent commands that were slow, were large or had a large reply.",
             .since = "8.1.0",
             .group = "server",
             .complexity = "O(N) for N returned entries",
             .arguments = "count type=SLOW|LARGE-REQUEST|LARGE-REPLY",
             .tips = "request_policy:all_nodes nondeterministic_output"},
     .run = CommandlogGet,
     .audit = AuditAsRead},
    {.row = {.name = "commandlog|len",
             .arity = 3,
             .flags = kCommandlogFlags,
             .summary = "Tells how many commands one log holds.",
             .since = "8.1.0",
             .group = "server",
             .complexity = "O(1)",
             .arguments = "type=SLOW|LARGE-REQUEST|LARGE-REPLY",
             .tips = "request_policy:all_nodes response_policy:agg_sum nondeterministic_output"},
     .run = CommandlogLen,
     .audit = AuditAsRead},
    {.row = {.name = "commandlog|reset",
             .arity = 3,
             .flags = kCommandlogFlags | kFlagNoScript,
             .summary = "Empties one log.",
             .since = "8.1.0",
             .group = "server",
             .complexity = "O(N) for N entries",
             .arguments = "type=SLOW|LARGE-REQUEST|LARGE-REPLY",
             .tips = "request_policy:all_nodes response_policy:all_succeeded"},
     .run = CommandlogReset},
    {.row = HelpRow("commandlog|help", "8.1.0", "server"), .run = CommandlogHelp},
};

}  // namespace

std::span<const SessionCommand> CommandLogCommands() { return kCommandlogCommands; }

}  // namespace kindred
