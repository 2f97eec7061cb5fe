// KINDRED REPORT: the load, slow log, hot keys or indexes of all nodes, gathered by this one.
#include <optional>
#include <string>

#include "acl/acl_check.h"
#include "base/number.h"
#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "resp/errors.h"
#include "server/command_families.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

// The command that shows the topic of one node; null if there is no such topic.
const CommandRow* LocalRowOfTopic(const CommandTable& commands, std::string_view topic) {
  if (SameWord(topic, "load")) return commands.Find("info");
  if (SameWord(topic, "slowlog")) return commands.FindSubcommand("slowlog", "get");
  if (SameWord(topic, "indexes")) return commands.Find("ft.info");
  if (SameWord(topic, "hot")) return commands.FindSubcommand("kindred", "hot");
  return nullptr;
}

// A user sees of all nodes only what the ACL lets them see of one.
std::optional<std::string> WhyNoReport(Session& session, Args args) {
  const CommandRow* local = LocalRowOfTopic(session.server().commands(), args[2]);
  if (local == nullptr) return std::string(kSyntax);
  if (ParseInt64(args[3]).value_or(0) <= 0) return std::string(kNotPositive);
  if (session.user().MayDoAnything()) return std::nullopt;
  const AclVerdict verdict = CheckAcl(session.user().user(), *local, args.first(2));
  if (verdict.denied == AclDenied::kNothing) return std::nullopt;
  return DeniedText(verdict, session.user().user(), *local);
}

constexpr CommandRow kGatheredReport = {
    .name = "kindred|report", .arity = 4, .kind = RowKind::kKeyspace};

const CommandRow* ReportAtNode(Session& session, Args args) {
  return WhyNoReport(session, args).has_value() ? nullptr : &kGatheredReport;
}

void RefuseReport(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  reply.Error(WhyNoReport(session, args).value_or(std::string(kSyntax)));
}

constexpr SessionCommand kReportCommands[] = {
    {.row = {.name = "kindred|report",
             .arity = 4,
             .flags = kFlagNoScript | kFlagNoMulti | kFlagStale | kFlagAllowBusy |
                      kFlagSkipMonitor | kFlagSkipSlowlog,
             .acl = kAclDangerous,
             .summary = "Returns the recent load, slow log, hot keys or indexes of every node that "
                        "answers, by node id.",
             .since = "0.2.0",
             .group = "server",
             .complexity = "O(N * count) for N nodes",
             .arguments = "topic=LOAD|SLOWLOG|HOT|INDEXES count:integer",
             .tips = "nondeterministic_output"},
     .run = RefuseReport,
     .at_node = ReportAtNode},
};

}  // namespace

std::span<const SessionCommand> ReportCommands() { return kReportCommands; }

}  // namespace kindred
