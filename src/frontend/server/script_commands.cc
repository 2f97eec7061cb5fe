// SCRIPT: the scripts that are known, by their digests. What all nodes have to hear of is run by
// the node (cluster/script_library.h).
#include "command/handler_tools.h"
#include "server/command_families.h"
#include "server/help.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

void Exists(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  const Scripts& scripts = session.server().shared().scripts();
  reply.Array(args.size() - 2);
  for (std::string_view sha : args.subspan(2)) reply.Integer(scripts.Find(sha) != nullptr ? 1 : 0);
}

void ShowScript(Session& session, Args args, ReplyWriter& reply, uint64_t) {
  const auto script = session.server().shared().scripts().Find(args[2]);
  if (script == nullptr) return reply.Error("NOSCRIPT No matching script.");
  reply.Bulk(script->source);
}

void ScriptDebug(Session&, Args args, ReplyWriter& reply, uint64_t) {
  if (SameWord(args[2], "no")) return reply.Simple("OK");
  reply.Error("ERR there is no debugger of scripts");
}

bool CheckFlush(Args args, ReplyWriter& reply) {
  const bool is_known =
      args.size() == 2 ||
      (args.size() == 3 && (SameWord(args[2], "sync") || SameWord(args[2], "async")));
  if (!is_known) reply.Error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
  return is_known;
}

constexpr std::string_view kScriptHelp[] = {
    "DEBUG (YES|SYNC|NO)",
    "    Accepts only NO, as Kindred has no Lua debugger.",
    "EXISTS <sha1> [<sha1> ...]",
    "    Tells for each hash whether EVALSHA would find its script.",
    "FLUSH [ASYNC|SYNC]",
    "    Forgets every cached script.",
    "KILL",
    "    Stops a long-running EVAL and drops its writes.",
    "LOAD <script>",
    "    Caches a script on all reachable nodes, and returns its hash for EVALSHA.",
    "SHOW <sha1>",
    "    Returns the text of a cached script.",
};

void ScriptHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kScriptHelp, reply);
}

constexpr SessionCommand kScriptCommands[] = {
    {.row = {.name = "script",
             .arity = -2,
             .summary = "Groups the subcommands for the scripts of EVAL.",
             .since = "2.6.0",
             .group = "scripting",
             .complexity = "See each subcommand"},
     .has_subcommands = true},
    {.row = {.name = "script|debug",
             .arity = 3,
             .flags = kFlagNoScript,
             .acl = kAclScripting,
             .summary = "Accepts only NO, as Kindred has no Lua debugger.",
             .since = "3.2.0",
             .group = "scripting",
             .complexity = "O(1)",
             .arguments = "mode=YES|SYNC|NO"},
     .run = ScriptDebug},
    {.row = {.name = "script|exists",
             .arity = -3,
             .flags = kFlagNoScript,
             .acl = kAclScripting,
             .summary = "Tells for each hash whether EVALSHA would find its script.",
             .since = "2.6.0",
             .group = "scripting",
             .complexity = "O(N) for N digests",
             .arguments = "sha1:string...",
             .tips = "request_policy:all_shards response_policy:agg_logical_and"},
     .run = Exists,
     .after_all = true},
    {.row = {.name = "script|flush",
             .arity = -2,
             .flags = kFlagNoScript,
             .acl = kAclScripting,
             .kind = RowKind::kKeyspace,
             .check = CheckFlush,
             .summary = "Forgets every cached script.",
             .since = "2.6.0",
             .group = "scripting",
             .complexity = "O(N) for N cached scripts",
             .arguments = "[flush-type=ASYNC|SYNC]",
             .tips = "request_policy:all_nodes response_policy:all_succeeded"},
     .audit = AuditAsChange},
    {.row = {.name = "script|kill",
             .arity = 2,
             .flags = kFlagNoScript | kFlagAllowBusy,
             .acl = kAclScripting,
             .kind = RowKind::kKeyspace,
             .summary = "Stops a long-running EVAL and drops its writes.",
             .since = "2.6.0",
             .group = "scripting",
             .complexity = "O(1)",
             .tips = "request_policy:all_shards response_policy:one_succeeded"},
     .audit = AuditAsChange},
    {.row = {.name = "script|load",
             .arity = 3,
             .flags = kFlagNoScript | kFlagStale,
             .acl = kAclScripting,
             .kind = RowKind::kKeyspace,
             .summary = "Caches a script on all reachable nodes, and returns its hash for EVALSHA.",
             .since = "2.6.0",
             .group = "scripting",
             .complexity = "O(N) for N bytes of source code",
             .arguments = "script:string",
             .tips = "request_policy:all_nodes response_policy:all_succeeded"}},
    {.row = {.name = "script|show",
             .arity = 3,
             .flags = kFlagNoScript | kFlagStale,
             .acl = kAclScripting,
             .summary = "Returns the text of a cached script.",
             .since = "8.0.0",
             .group = "scripting",
             .complexity = "O(N) for N bytes of source code",
             .arguments = "sha1:string"},
     .run = ShowScript,
     .after_all = true},
    {.row = HelpRow("script|help", "5.0.0", "scripting", kAclScripting), .run = ScriptHelp},
};

}  // namespace

std::span<const SessionCommand> ScriptCommands() { return kScriptCommands; }

}  // namespace kindred
