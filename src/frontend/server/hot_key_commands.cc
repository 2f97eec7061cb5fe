// KINDRED HOT.
#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "server/command_families.h"
#include "session/node_report.h"
#include "session/session.h"

namespace kindred {
namespace {

constexpr int64_t kDefaultHotKeys = 10;

void Hot(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  int64_t count = kDefaultHotKeys;
  if (args.size() > 3) return reply.Error(SubcommandSyntax(args[1], "KINDRED"));
  if (args.size() == 3 && !ExpectInteger(args[2], &count, reply)) return;
  if (count <= 0) return reply.Error(kNotPositive);
  WriteHotKeys(session.server(), static_cast<size_t>(count), reply);
}

constexpr SessionCommand kHotKeyCommands[] = {
    {.row = {.name = "kindred|hot",
             .arity = -2,
             .flags = kFlagAdmin | kFlagNoScript | kFlagStale,
             .summary = "Returns the keys that this node's clients use most, each with its rate, "
                        "its share of writes and its primary.",
             .since = "0.2.0",
             .group = "server",
             .complexity = "O(1)",
             .arguments = "[count:integer]",
             .tips = "nondeterministic_output"},
     .run = Hot,
     .audit = AuditAsRead},
};

}  // namespace

std::span<const SessionCommand> HotKeyCommands() { return kHotKeyCommands; }

}  // namespace kindred
