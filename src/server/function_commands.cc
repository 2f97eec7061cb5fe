// FUNCTION: the libraries of functions that the cluster knows. What changes them is the node's work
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

// Longer than a line here may be.
constexpr std::string_view kDumpHelp =
    "    Return a serialized payload representing the current libraries, can be restored "
    "using FUNCTION RESTORE command";
constexpr std::string_view kRestoreHelp =
    "    Restore the libraries represented by the given payload, it is possible to give a "
    "restore policy to";
constexpr std::string_view kReplaceHelp =
    "    * REPLACE: appends the restored libraries to the existing libraries, On "
    "collision, replace the old";
constexpr std::string_view kConflictHelp =
    "      libraries with the new libraries (notice that even on this option there is a "
    "chance of failure";

constexpr std::string_view kFunctionHelp[] = {
    "LOAD [REPLACE] <FUNCTION CODE>",
    "    Create a new library with the given library name and code.",
    "DELETE <LIBRARY NAME>",
    "    Delete the given library.",
    "LIST [LIBRARYNAME PATTERN] [WITHCODE]",
    "    Return general information on all the libraries:",
    "    * Library name",
    "    * The engine used to run the Library",
    "    * Library description",
    "    * Functions list",
    "    * Library code (if WITHCODE is given)",
    "    It also possible to get only function that matches a pattern using LIBRARYNAME argument.",
    "STATS",
    "    Return information about the current function running:",
    "    * Function name",
    "    * Command used to run the function",
    "    * Duration in MS that the function is running",
    "    If no function is running, return nil",
    "    In addition, returns a list of available engines.",
    "KILL",
    "    Kill the current running function.",
    "FLUSH [ASYNC|SYNC]",
    "    Delete all the libraries.",
    "    When called without the optional mode argument, the behavior is determined by the",
    "    lazyfree-lazy-user-flush configuration directive. Valid modes are:",
    "    * ASYNC: Asynchronously flush the libraries.",
    "    * SYNC: Synchronously flush the libraries.",
    "DUMP",
    kDumpHelp,
    "RESTORE <PAYLOAD> [FLUSH|APPEND|REPLACE]",
    kRestoreHelp,
    "    control how to handle existing libraries (default APPEND):",
    "    * FLUSH: delete all existing libraries.",
    "    * APPEND: appends the restored libraries to the existing libraries. On collision, abort.",
    kReplaceHelp,
    kConflictHelp,
    "      in case of functions name collision with another library).",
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

constexpr std::string_view kAtAll = "request_policy:all_shards response_policy:all_succeeded";

constexpr SessionCommand kFunctionCommands[] = {
    {.row = {.name = "function",
             .arity = -2,
             .summary = "A container for function commands.",
             .since = "7.0.0",
             .group = "scripting",
             .complexity = "Depends on subcommand."},
     .has_subcommands = true},
    {.row = Changes(FunctionRow("function|delete", 3, kFlagWrite,
                                "Deletes a library and its functions.", "O(1)"),
                    "library-name:string", kAtAll)},
    {.row =
         FunctionRow("function|dump", 2, 0, "Dumps all libraries into a serialized binary payload.",
                     "O(N) where N is the number of functions"),
     .run = Dump,
     .after_all = true},
    {.row = Changes(
         FunctionRow("function|flush", -2, kFlagWrite, "Deletes all libraries and functions.",
                     "O(N) where N is the number of functions deleted"),
         "[flush-type=ASYNC|SYNC]", kAtAll, CheckFunctionFlush)},
    {.row = Changes(FunctionRow("function|kill", 2, kFlagAllowBusy,
                                "Terminates a function during execution.", "O(1)"),
                    "", "request_policy:all_shards response_policy:one_succeeded")},
    {.row =
         [] {
           CommandRow row =
               FunctionRow("function|list", -2, 0, "Returns information about all libraries.",
                           "O(N) where N is the number of functions");
           row.arguments = "[LIBRARYNAME library-name-pattern:string] [WITHCODE]";
           row.tips = "nondeterministic_output_order";
           return row;
         }(),
     .run = FunctionList,
     .after_all = true},
    {.row =
         Changes(FunctionRow("function|load", -3, kFlagWrite | kFlagDenyOom, "Creates a library.",
                             "O(1) (considering compilation time is redundant)"),
                 "[REPLACE] function-code:string", kAtAll, CheckLoad)},
    {.row = Changes(FunctionRow("function|restore", -3, kFlagWrite | kFlagDenyOom,
                                "Restores all libraries from a payload.",
                                "O(N) where N is the number of functions on the payload"),
                    "serialized-value:string [policy=FLUSH|APPEND|REPLACE]", kAtAll, CheckRestore)},
    {.row =
         [] {
           CommandRow row =
               FunctionRow("function|stats", 2, kFlagAllowBusy,
                           "Returns information about a function during execution.", "O(1)");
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
