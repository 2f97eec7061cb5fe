// SLOWLOG.
#include "base/number.h"
#include "clients/session_errors.h"
#include "server/command_families.h"
#include "server/help.h"
#include "session/node_report.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

constexpr size_t kDefaultCount = 10;

// -1 means all. False, and an error is written, if it is no such number.
bool ParseCount(std::string_view text, size_t* count, ReplyWriter& reply) {
  const std::optional<int64_t> number = ParseInt64(text);
  if (!number || *number < -1) {
    reply.Error(kSlowLogCount);
    return false;
  }
  *count = static_cast<size_t>(*number);
  return true;
}

void Get(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  size_t count = kDefaultCount;
  if (args.size() > 3) {
    reply.Error(SubcommandSyntax(args[1], "SLOWLOG"));
    return;
  }
  if (args.size() == 3 && !ParseCount(args[2], &count, reply)) return;
  WriteCommandLog(session.server().command_logs().slow, count, reply);
}

void Len(Session& session, Args, ReplyWriter& reply, uint64_t) {
  reply.Integer(static_cast<int64_t>(session.server().command_logs().slow.size()));
}

void SlowlogReset(Session& session, Args, ReplyWriter& reply, uint64_t) {
  session.server().command_logs().slow.Reset();
  reply.Simple("OK");
}

constexpr std::string_view kSlowlogHelp[] = {
    "GET [<count>]",
    "    Lists recent commands that took long, newest first.",
    "    <count> is 10 unless given; -1 lists all. Each has an id, a Unix time, its",
    "    microseconds, its words, and the address and name of its client.",
    "LEN",
    "    Tells how many slow commands are on record.",
    "RESET",
    "    Forgets the recorded slow commands.",
};

void SlowlogHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kSlowlogHelp, reply);
}

constexpr uint32_t kSlowlogFlags = kFlagAdmin | kFlagLoading | kFlagStale;

constexpr CommandRow SlowLogHelpRow() {
  CommandRow row = HelpRow("slowlog|help", "6.2.0", "server");
  row.summary = "Explains each subcommand.";
  return row;
}

constexpr SessionCommand kSlowlogCommands[] = {
    {.row = {.name = "slowlog",
             .arity = -2,
             .summary = "Groups the subcommands that report which commands took long.",
             .since = "2.2.12",
             .group = "server",
             .complexity = "See each subcommand"},
     .has_subcommands = true},
    {.row = {.name = "slowlog|get",
             .arity = -2,
             .flags = kSlowlogFlags,
             .summary = "Lists recent commands that took long, newest first.",
             .since = "2.2.12",
             .group = "server",
             .complexity = "O(N) for N returned entries",
             .arguments = "[count:integer]",
             .tips = "request_policy:all_nodes nondeterministic_output"},
     .run = Get,
     .audit = AuditAsRead},
    {.row = {.name = "slowlog|len",
             .arity = 2,
             .flags = kSlowlogFlags,
             .summary = "Tells how many slow commands are on record.",
             .since = "2.2.12",
             .group = "server",
             .complexity = "O(1)",
             .tips = "request_policy:all_nodes response_policy:agg_sum nondeterministic_output"},
     .run = Len,
     .audit = AuditAsRead},
    {.row = {.name = "slowlog|reset",
             .arity = 2,
             .flags = kSlowlogFlags,
             .summary = "Forgets the recorded slow commands.",
             .since = "2.2.12",
             .group = "server",
             .complexity = "O(N) for N entries",
             .tips = "request_policy:all_nodes response_policy:all_succeeded"},
     .run = SlowlogReset},
    {.row = SlowLogHelpRow(), .run = SlowlogHelp},
};

}  // namespace

std::span<const SessionCommand> SlowLogCommands() { return kSlowlogCommands; }

}  // namespace kindred
