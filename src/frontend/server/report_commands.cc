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

// Empty: the arguments are right.
std::string_view WhyNoReport(const CommandRow* local, Args args) {
  if (local == nullptr) return kSyntax;
  return ParseInt64(args[3]).value_or(0) > 0 ? std::string_view() : kNotPositive;
}

// A user sees of all nodes only what the ACL lets them see of one, in each database.
AclVerdict CheckReport(Session& session, const CommandRow& local, Args args) {
  for (uint8_t db = 0; db < kDatabases && !session.user().MayDoAnything(); ++db) {
    const AclVerdict verdict = CheckAcl(session.user().user(), local, args.first(2), db);
    if (verdict.denied != AclDenied::kNothing) return verdict;
  }
  return {};
}

constexpr CommandRow kGatheredReport = {
    .name = "kindred|report", .arity = 4, .kind = RowKind::kKeyspace};

const CommandRow* ReportAtNode(Session& session, Args args) {
  const CommandRow* local = LocalRowOfTopic(session.server().commands(), args[2]);
  const bool may_run = WhyNoReport(local, args).empty() &&
                       CheckReport(session, *local, args).denied == AclDenied::kNothing;
  return may_run ? &kGatheredReport : nullptr;
}

void RefuseReport(Session& session, Args args, ReplyWriter& reply, uint64_t now_ms) {
  const CommandRow* local = LocalRowOfTopic(session.server().commands(), args[2]);
  if (const std::string_view why = WhyNoReport(local, args); !why.empty()) return reply.Error(why);
  reply.Error(session.Deny(CheckReport(session, *local, args), *local, args, now_ms));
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
     .at_node = ReportAtNode,
     .audit = AuditAsRead},
};

}  // namespace

std::span<const SessionCommand> ReportCommands() { return kReportCommands; }

}  // namespace kindred
