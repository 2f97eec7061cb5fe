// COMMAND.
#include "base/glob.h"
#include "clients/cluster_client.h"
#include "clients/modules.h"
#include "command/acl_categories.h"
#include "command/command_reply.h"
#include "command/handler_tools.h"
#include "command/with.h"
#include "resp/errors.h"
#include "server/command_families.h"
#include "server/help.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

void InfoOfAll(Session& session, ReplyWriter& reply) {
  const CommandTable& table = session.server().commands();
  reply.Array(table.commands().size());
  for (const CommandRow* row : table.commands()) WriteCommandInfo(table, *row, reply);
}

void Command(Session& session, Args, ReplyWriter& reply, uint64_t now_ms) {
  if (ClusterClient* client = session.cluster_client()) client->OnCommandTable(now_ms);
  InfoOfAll(session, reply);
}

void Count(Session& session, Args, ReplyWriter& reply, uint64_t) {
  reply.Integer(static_cast<int64_t>(session.server().commands().commands().size()));
}

void CommandInfo(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  if (args.size() == 2) {
    InfoOfAll(session, reply);
    return;
  }
  const CommandTable& table = session.server().commands();
  reply.Array(args.size() - 2);
  for (std::string_view name : args.subspan(2)) {
    if (const CommandRow* row = table.FindFullName(name)) {
      WriteCommandInfo(table, *row, reply);
    } else {
      reply.Nil();
    }
  }
}

void Docs(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  const CommandTable& table = session.server().commands();
  if (args.size() == 2) {
    WriteCommandDocs(table, table.commands(), reply);
    return;
  }
  std::vector<const CommandRow*> rows;
  for (std::string_view name : args.subspan(2)) {
    if (const CommandRow* row = table.FindFullName(name)) rows.push_back(row);
  }
  WriteCommandDocs(table, rows, reply);
}

void WriteNames(const std::vector<const CommandRow*>& rows, ReplyWriter& reply) {
  reply.Array(rows.size());
  for (const CommandRow* row : rows) reply.Bulk(row->name);
}

void CommandList(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  const CommandTable& table = session.server().commands();
  std::vector<const CommandRow*> rows;
  if (args.size() == 2) {
    rows.assign(table.rows().begin(), table.rows().end());
    WriteNames(rows, reply);
    return;
  }
  if (args.size() != 5 || !SameWord(args[2], "filterby")) {
    reply.Error(kSyntax);
    return;
  }
  std::string_view filter = args[4];
  if (SameWord(args[3], "pattern")) {
    for (const CommandRow* row : table.rows()) {
      if (GlobMatch(filter, row->name, /*ignore_case=*/true)) rows.push_back(row);
    }
  } else if (SameWord(args[3], "aclcat")) {
    const uint32_t category = AclCategoryByName(filter).value_or(0);
    for (const CommandRow* row : table.rows()) {
      if ((AclCategoriesOf(*row) & category) != 0) rows.push_back(row);
    }
  } else if (SameWord(args[3], "module")) {
    const auto* const module = std::ranges::find(kBuiltInModules, filter, &BuiltInModule::name);
    for (const CommandRow* row : table.rows()) {
      if (module != std::end(kBuiltInModules) && row->group == module->group) rows.push_back(row);
    }
  } else {
    reply.Error(kSyntax);
    return;
  }
  WriteNames(rows, reply);
}

// Of a command within WITH, those of that command.
void WriteKeysOf(Session& session, Args command, bool with_use, ReplyWriter& reply) {
  const CommandTable& table = session.server().commands();
  if (table.Find(command[0]) == session.server().with_row()) {
    Consistency unused;
    const absl::StatusOr<size_t> inner = ParseWith(command, &unused);
    if (!inner.ok()) return reply.Error(kGetKeysArguments);
    command = command.subspan(*inner);
  }
  WriteKeys(table, command, with_use, reply);
}

void Getkeys(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  WriteKeysOf(session, args.subspan(2), /*with_use=*/false, reply);
}

void Getkeysandflags(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  WriteKeysOf(session, args.subspan(2), /*with_use=*/true, reply);
}

constexpr std::string_view kCommandHelp[] = {
    "(no subcommand)",
    "    Describes every command: its arity, flags and key positions.",
    "COUNT",
    "    Tells how many commands the node knows.",
    "LIST",
    "    Names the known commands, optionally filtered.",
    "INFO [<command-name> ...]",
    "    Shows the arity, flags and key positions of the named commands, or of all.",
    "DOCS [<command-name> ...]",
    "    Shows the summary and syntax of the named commands, or of all.",
    "GETKEYS <full-command>",
    "    Tells which words of a command line are keys.",
    "GETKEYSANDFLAGS <full-command>",
    "    Tells which words of a command line are keys, and how each is used.",
};

void CommandHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kCommandHelp, reply);
}

constexpr uint32_t kCommandAnyTime = kFlagLoading | kFlagStale;

constexpr SessionCommand kCommandCommands[] = {
    {.row = {.name = "command",
             .arity = -1,
             .flags = kCommandAnyTime,
             .acl = kAclConnection,
             .summary = "Describes every command: its arity, flags and key positions.",
             .since = "2.8.13",
             .group = "server",
             .complexity = "O(N) for N known commands",
             .tips = "nondeterministic_output_order"},
     .run = Command,
     .has_subcommands = true},
    {.row = {.name = "command|count",
             .arity = 2,
             .flags = kCommandAnyTime,
             .acl = kAclConnection,
             .summary = "Tells how many commands the node knows.",
             .since = "2.8.13",
             .group = "server",
             .complexity = "O(1)"},
     .run = Count},
    {.row = {.name = "command|info",
             .arity = -2,
             .flags = kCommandAnyTime,
             .acl = kAclConnection,
             .summary =
                 "Shows the arity, flags and key positions of the named commands, or of all.",
             .since = "2.8.13",
             .group = "server",
             .complexity = "O(N) for N described commands",
             .arguments = "[command-name]...",
             .tips = "nondeterministic_output_order"},
     .run = CommandInfo},
    {.row = {.name = "command|docs",
             .arity = -2,
             .flags = kCommandAnyTime,
             .acl = kAclConnection,
             .summary = "Shows the summary and syntax of the named commands, or of all.",
             .since = "7.0.0",
             .group = "server",
             .complexity = "O(N) for N described commands",
             .arguments = "[command-name]...",
             .tips = "nondeterministic_output_order"},
     .run = Docs},
    {.row = {.name = "command|list",
             .arity = -2,
             .flags = kCommandAnyTime,
             .acl = kAclConnection,
             .summary = "Names the known commands, optionally filtered.",
             .since = "7.0.0",
             .group = "server",
             .complexity = "O(N) for N known commands",
             .arguments =
                 "[filterby=FILTERBY <MODULE module-name|ACLCAT category|PATTERN pattern>]",
             .tips = "nondeterministic_output_order"},
     .run = CommandList},
    {.row = {.name = "command|getkeys",
             .arity = -3,
             .flags = kCommandAnyTime,
             .acl = kAclConnection,
             .summary = "Tells which words of a command line are keys.",
             .since = "2.8.13",
             .group = "server",
             .complexity = "O(N) for N arguments",
             .arguments = "command [arg]..."},
     .run = Getkeys},
    {.row = {.name = "command|getkeysandflags",
             .arity = -3,
             .flags = kCommandAnyTime,
             .acl = kAclConnection,
             .summary = "Tells which words of a command line are keys, and how each is used.",
             .since = "7.0.0",
             .group = "server",
             .complexity = "O(N) for N arguments",
             .arguments = "command [arg]..."},
     .run = Getkeysandflags},
    {.row = HelpRow("command|help", "5.0.0", "server", kAclConnection), .run = CommandHelp},
};

}  // namespace

std::span<const SessionCommand> CommandCommands() { return kCommandCommands; }

}  // namespace kindred
