// LATENCY.
#include <algorithm>
#include <set>

#include "clients/session_errors.h"
#include "server/command_families.h"
#include "server/help.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

uint64_t NowSeconds(Session& session) { return session.server().host().WallUs() / 1'000'000; }

void Latest(Session& session, Args, ReplyWriter& reply, uint64_t) {
  const auto all = session.server().latency_events().all();
  reply.Array(all.size());
  for (const auto& [name, series] : all) {
    reply.Array(4);
    reply.Bulk(name);
    reply.Integer(static_cast<int64_t>(series.samples.back().unix_s));
    reply.Integer(static_cast<int64_t>(series.samples.back().ms));
    reply.Integer(static_cast<int64_t>(series.max_ms));
  }
}

void History(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  const auto series = session.server().latency_events().Find(args[2]);
  if (!series) {
    reply.Array(0);
    return;
  }
  reply.Array(series->samples.size());
  for (const LatencySample& sample : series->samples) {
    reply.Array(2);
    reply.Integer(static_cast<int64_t>(sample.unix_s));
    reply.Integer(static_cast<int64_t>(sample.ms));
  }
}

void LatencyReset(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  const Args names = args.subspan(2);
  const size_t forgotten = session.server().latency_events().Reset({names.begin(), names.end()});
  reply.Integer(static_cast<int64_t>(forgotten));
}

void LatencyDoctor(Session& session, Args, ReplyWriter& reply, uint64_t) {
  Server& server = session.server();
  const Config config = server.config();
  reply.Verbatim(LatencyReport(server.latency_events().all(),
                               static_cast<uint64_t>(config.GetNumber("latency-monitor-threshold")),
                               config.GetNumber("slowlog-log-slower-than"), NowSeconds(session)));
}

void Graph(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  const auto series = session.server().latency_events().Find(args[2]);
  if (series) {
    reply.Verbatim(LatencyGraph(args[2], *series, NowSeconds(session)));
  } else {
    reply.Error(NoSamples(args[2]));
  }
}

void WriteTimes(const CommandTotals& command, ReplyWriter& reply) {
  reply.Bulk(command.row->name);
  reply.Map(2);
  reply.Bulk("calls");
  reply.Integer(static_cast<int64_t>(command.times.total()));
  reply.Bulk("histogram_usec");
  const auto steps = command.times.Distribution();
  reply.Map(steps.size());
  for (const auto& [micros, count] : steps) {
    reply.Integer(static_cast<int64_t>(micros));
    reply.Integer(static_cast<int64_t>(count));
  }
}

// A container means its subcommands.
bool IsCommandNamed(const CommandTable& table, const CommandRow& row, Args names) {
  return std::any_of(names.begin(), names.end(), [&](std::string_view name) {
    const CommandRow* named = table.FindFullName(name);
    return named != nullptr &&
           (named == &row || row.name.starts_with(std::string(named->name) + "|"));
  });
}

void Histogram(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  const CommandTable& table = session.server().commands();
  std::vector<CommandTotals> commands = session.server().command_statistics().totals();
  std::erase_if(commands, [&](const CommandTotals& command) {
    return command.times.total() == 0 ||
           (args.size() > 2 && !IsCommandNamed(table, *command.row, args.subspan(2)));
  });
  reply.Map(commands.size());
  for (const CommandTotals& command : commands) WriteTimes(command, reply);
}

constexpr std::string_view kLatencyHelp[] = {
    "DOCTOR",
    "    Explains the recorded delays, and what may help.",
    "GRAPH <event>",
    "    Draws the delays of one event as a text chart.",
    "HISTORY <event>",
    "    Lists when one event was slow, and how slow.",
    "LATEST",
    "    Shows each event's most recent delay and its longest.",
    "RESET [<event> ...]",
    "    Forgets the recorded delays of the named events, or of all.",
    "HISTOGRAM [COMMAND ...]",
    "    Counts each command's calls by how long they took.",
};

void LatencyHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kLatencyHelp, reply);
}

constexpr uint32_t kLatencyFlags = kFlagAdmin | kFlagNoScript | kFlagLoading | kFlagStale;
constexpr std::string_view kLatencyTips =
    "nondeterministic_output request_policy:all_nodes response_policy:special";

constexpr SessionCommand kLatencyCommands[] = {
    {.row = {.name = "latency",
             .arity = -2,
             .summary = "Groups the subcommands that report delays.",
             .since = "2.8.13",
             .group = "server",
             .complexity = "See each subcommand"},
     .has_subcommands = true},
    {.row = {.name = "latency|doctor",
             .arity = 2,
             .flags = kLatencyFlags,
             .summary = "Explains the recorded delays, and what may help.",
             .since = "2.8.13",
             .group = "server",
             .complexity = "O(1)",
             .tips = kLatencyTips},
     .run = LatencyDoctor,
     .audit = AuditAsRead},
    {.row = {.name = "latency|graph",
             .arity = 3,
             .flags = kLatencyFlags,
             .summary = "Draws the delays of one event as a text chart.",
             .since = "2.8.13",
             .group = "server",
             .complexity = "O(1)",
             .arguments = "event",
             .tips = kLatencyTips},
     .run = Graph,
     .audit = AuditAsRead},
    {.row = {.name = "latency|histogram",
             .arity = -2,
             .flags = kLatencyFlags,
             .summary = "Counts each command's calls by how long they took.",
             .since = "7.0.0",
             .group = "server",
             .complexity = "O(N) for N reported commands",
             .arguments = "[command]...",
             .tips = kLatencyTips},
     .run = Histogram,
     .audit = AuditAsRead},
    {.row = {.name = "latency|history",
             .arity = 3,
             .flags = kLatencyFlags,
             .summary = "Lists when one event was slow, and how slow.",
             .since = "2.8.13",
             .group = "server",
             .complexity = "O(1)",
             .arguments = "event",
             .tips = kLatencyTips},
     .run = History,
     .audit = AuditAsRead},
    {.row = {.name = "latency|latest",
             .arity = 2,
             .flags = kLatencyFlags,
             .summary = "Shows each event's most recent delay and its longest.",
             .since = "2.8.13",
             .group = "server",
             .complexity = "O(1)",
             .tips = kLatencyTips},
     .run = Latest,
     .audit = AuditAsRead},
    {.row = {.name = "latency|reset",
             .arity = -2,
             .flags = kLatencyFlags,
             .summary = "Forgets the recorded delays of the named events, or of all.",
             .since = "2.8.13",
             .group = "server",
             .complexity = "O(1)",
             .arguments = "[event]...",
             .tips = "request_policy:all_nodes response_policy:agg_sum"},
     .run = LatencyReset},
    {.row = HelpRow("latency|help", "2.8.13", "server"), .run = LatencyHelp},
};

}  // namespace

std::span<const SessionCommand> LatencyCommands() { return kLatencyCommands; }

}  // namespace kindred
