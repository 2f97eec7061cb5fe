// FUNCTION: the libraries of functions that the cluster knows. What changes them is run by the node
// (cluster/script_library.h).
#include <algorithm>

#include "base/glob.h"
#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "fmt/format.h"
#include "keys/dump_payload.h"
#include "server/command_families.h"
#include "server/help.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

void WriteLibrary(const Library& library, bool with_code, ReplyWriter& reply) {
  reply.Map(with_code ? 4 : 3);
  reply.Bulk("library_name");
  reply.Bulk(library.name);
  reply.Bulk("engine");
  reply.Bulk("LUA");
  reply.Bulk("functions");
  reply.Array(library.functions.size());
  for (const LibraryFunction& function : library.functions) {
    reply.Map(3);
    reply.Bulk("name");
    reply.Bulk(function.name);
    reply.Bulk("description");
    function.description.has_value() ? reply.Bulk(*function.description) : reply.Nil();
    reply.Bulk("flags");
    reply.Set(function.flags.size());
    for (const std::string& flag : function.flags) reply.Simple(flag);
  }
  if (!with_code) return;
  reply.Bulk("library_code");
  reply.Bulk(library.code);
}

void FunctionList(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  std::string_view pattern;
  bool with_code = false;
  for (size_t i = 2; i < args.size(); ++i) {
    if (!with_code && SameWord(args[i], "withcode")) {
      with_code = true;
    } else if (pattern.empty() && SameWord(args[i], "libraryname")) {
      if (++i == args.size()) return reply.Error("ERR library name argument was not given");
      pattern = args[i];
    } else {
      return reply.Error(fmt::format("ERR Unknown argument {}", args[i]));
    }
  }
  const auto libraries = session.server().shared().scripts().libraries();
  std::vector<const Library*> shown;
  for (const auto& [name, library] : libraries->all()) {
    if (pattern.empty() || GlobMatch(pattern, name, /*ignore_case=*/true)) {
      shown.push_back(library.get());
    }
  }
  reply.Array(shown.size());
  for (const Library* library : shown) WriteLibrary(*library, with_code, reply);
}

void Dump(Session& session, Args, ReplyWriter& reply, uint64_t) {
  const auto libraries = session.server().shared().scripts().libraries();
  std::vector<std::string_view> codes;
  for (const auto& [name, library] : libraries->all()) codes.emplace_back(library->code);
  reply.Bulk(EncodeFunctions(codes));
}

void WriteRunning(const SlowScripts::Running& function, uint64_t now_ms, ReplyWriter& reply) {
  reply.Map(3);
  reply.Bulk("name");
  reply.Bulk(function.fcall[1]);
  reply.Bulk("command");
  reply.Array(function.fcall.size());
  for (const std::string& word : function.fcall) reply.Bulk(word);
  reply.Bulk("duration_ms");
  reply.Integer(static_cast<int64_t>(now_ms - std::min(now_ms, function.began_ms)));
}

void FunctionStats(Session& session, Args, ReplyWriter& reply, uint64_t now_ms) {
  Shared& shared = session.server().shared();
  const auto libraries = shared.scripts().libraries();
  const auto running = shared.slow_scripts().OldestFunction();
  reply.Map(2);
  reply.Bulk("running_script");
  running == nullptr ? reply.Nil() : WriteRunning(*running, now_ms, reply);
  reply.Bulk("engines");
  reply.Map(1);
  reply.Bulk("LUA");
  reply.Map(2);
  reply.Bulk("libraries_count");
  reply.Integer(static_cast<int64_t>(libraries->all().size()));
  reply.Bulk("functions_count");
  reply.Integer(static_cast<int64_t>(libraries->functions()));
}

bool CheckLoad(Args args, ReplyWriter& reply) {
  if (args.size() == 3 || (args.size() == 4 && SameWord(args[2], "replace"))) return true;
  reply.Error(fmt::format("ERR Unknown option given: {}", args[2]));
  return false;
}

bool CheckFunctionFlush(Args args, ReplyWriter& reply) {
  if (args.size() > 3) {
    reply.Error(SubcommandSyntax(args[1], "FUNCTION"));
    return false;
  }
  if (args.size() == 2 || SameWord(args[2], "sync") || SameWord(args[2], "async")) return true;
  reply.Error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
  return false;
}

bool CheckRestore(Args args, ReplyWriter& reply) {
  if (args.size() <= 4) return true;
  reply.Error(SubcommandSyntax(args[1], "FUNCTION"));
  return false;
}

constexpr std::string_view kFunctionHelp[] = {
    "LOAD [REPLACE] <FUNCTION CODE>",
    "    Installs Lua source code as a library on all nodes.",
    "DELETE <LIBRARY NAME>",
    "    Removes one library from the whole cluster.",
    "LIST [LIBRARYNAME PATTERN] [WITHCODE]",
    "    Describes the loaded libraries, with their source if asked.",
    "STATS",
    "    Shows the longest-running FCALL, and counts libraries and functions.",
    "KILL",
    "    Stops a long-running FCALL and drops its writes.",
    "FLUSH [ASYNC|SYNC]",
    "    Removes every library from the whole cluster.",
    "DUMP",
    "    Encodes every library's code for FUNCTION RESTORE.",
    "RESTORE <PAYLOAD> [FLUSH|APPEND|REPLACE]",
    "    Installs the libraries that FUNCTION DUMP has encoded.",
    "    APPEND, the default, fails if a name is taken. REPLACE overwrites such a library.",
    "    FLUSH removes all others first.",
};

void FunctionHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kFunctionHelp, reply);
}

constexpr CommandRow FunctionRow(std::string_view name, int arity, uint32_t flags,
                                 std::string_view summary, std::string_view complexity) {
  CommandRow row;
  row.name = name;
  row.arity = arity;
  row.flags = kFlagNoScript | flags;
  row.acl = kAclScripting;
  row.summary = summary;
  row.since = "7.0.0";
  row.group = "scripting";
  row.complexity = complexity;
  return row;
}

constexpr CommandRow Changes(CommandRow row, std::string_view arguments, std::string_view tips,
                             bool (*check)(Args, ReplyWriter&) = nullptr) {
  row.kind = RowKind::kKeyspace;
  row.check = check;
  row.arguments = arguments;
  row.tips = tips;
  return row;
}

// Of the code only the line that names the library.
AuditedCall AuditFunctionLoad(const CommandTable&, Args words) {
  AuditedCall call;
  if (SameWord(words.front(), "replace")) call.Show(words.front());
  if (words.back().starts_with("#!")) call.Show(words.back().substr(0, words.back().find('\n')));
  return call;
}

AuditedCall AuditFunctionRestore(const CommandTable& commands, Args words) {
  return AuditAsChange(commands, words.subspan(1));
}

constexpr std::string_view kAtAll = "request_policy:all_shards response_policy:all_succeeded";

constexpr SessionCommand kFunctionCommands[] = {
    {.row = {.name = "function",
             .arity = -2,
             .summary = "Groups the subcommands that manage Lua libraries.",
             .since = "7.0.0",
             .group = "scripting",
             .complexity = "See each subcommand"},
     .has_subcommands = true},
    {.row = Changes(FunctionRow("function|delete", 3, kFlagWrite,
                                "Removes one library from the whole cluster.", "O(1)"),
                    "library-name:string", kAtAll)},
    {.row = FunctionRow("function|dump", 2, 0, "Encodes every library's code for FUNCTION RESTORE.",
                        "O(N) for N functions"),
     .run = Dump,
     .after_all = true},
    {.row = Changes(
         FunctionRow("function|flush", -2, kFlagWrite,
                     "Removes every library from the whole cluster.", "O(N) for N functions"),
         "[flush-type=ASYNC|SYNC]", kAtAll, CheckFunctionFlush)},
    {.row = Changes(FunctionRow("function|kill", 2, kFlagAllowBusy,
                                "Stops a long-running FCALL and drops its writes.", "O(1)"),
                    "", "request_policy:all_shards response_policy:one_succeeded"),
     .audit = AuditAsChange},
    {.row =
         [] {
           CommandRow row =
               FunctionRow("function|list", -2, 0,
                           "Describes the loaded libraries, with their source if asked.",
                           "O(N) for N functions");
           row.arguments = "[LIBRARYNAME library-name-pattern:string] [WITHCODE]";
           row.tips = "nondeterministic_output_order";
           return row;
         }(),
     .run = FunctionList,
     .after_all = true},
    {.row = Changes(FunctionRow("function|load", -3, kFlagWrite | kFlagDenyOom,
                                "Installs Lua source code as a library on all nodes.",
                                "O(N) for N bytes of source code"),
                    "[REPLACE] function-code:string", kAtAll, CheckLoad),
     .audit = AuditFunctionLoad},
    {.row = Changes(FunctionRow("function|restore", -3, kFlagWrite | kFlagDenyOom,
                                "Installs the libraries that FUNCTION DUMP has encoded.",
                                "O(N) for a payload of N bytes"),
                    "serialized-value:string [policy=FLUSH|APPEND|REPLACE]", kAtAll, CheckRestore),
     .audit = AuditFunctionRestore},
    {.row =
         [] {
           CommandRow row = FunctionRow(
               "function|stats", 2, kFlagAllowBusy,
               "Shows the longest-running FCALL, and counts libraries and functions.", "O(1)");
           row.tips = "nondeterministic_output request_policy:all_shards response_policy:special";
           return row;
         }(),
     .run = FunctionStats,
     .after_all = true},
    {.row = HelpRow("function|help", "7.0.0", "scripting", kAclScripting), .run = FunctionHelp},
};

}  // namespace

std::span<const SessionCommand> FunctionCommands() { return kFunctionCommands; }

}  // namespace kindred
