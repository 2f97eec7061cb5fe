#include "script/eval_commands.h"

#include "command/handler_tools.h"

namespace kindred {
namespace {

bool Check(Args args, ReplyWriter& reply) {
  int64_t keys = 0;
  if (!ExpectInteger(args[2], &keys, reply)) return false;
  const bool too_many = keys > static_cast<int64_t>(args.size()) - 3;
  if (too_many || keys < 0) reply.Error(too_many ? kTooManyScriptKeys : kNegativeScriptKeys);
  return !too_many && keys >= 0;
}

bool CheckFcall(Args args, ReplyWriter& reply) {
  if (ParseInt64(args[2]).has_value()) return Check(args, reply);
  reply.Error("ERR Bad number of keys provided");
  return false;
}

constexpr uint32_t kEvalFlags =
    kFlagNoScript | kFlagStale | kFlagSkipMonitor | kFlagNoMandatoryKeys | kFlagMovableKeys;

constexpr CommandRow RowOf(std::string_view name, uint32_t more_flags, uint32_t key_use) {
  CommandRow row;
  row.name = name;
  row.arity = -3;
  row.flags = kEvalFlags | more_flags;
  row.acl = kAclScripting;
  row.keys = kCountedKeys;
  row.key_use = key_use;
  row.kind = RowKind::kScript;
  row.check = Check;
  row.group = "scripting";
  row.complexity = "That of the script";
  return row;
}

constexpr uint32_t kWrites = kKeyReadWrite | kKeyAccess | kKeyUpdate;
constexpr uint32_t kReads = kKeyReadOnly | kKeyAccess;
constexpr std::string_view kWriteNotes = "A script may read and write any of its keys";
constexpr std::string_view kReadNotes = "A read-only script may read any of its keys";

constexpr CommandRow Eval() {
  CommandRow row = RowOf("eval", kFlagMayReplicate, kWrites);
  row.summary = "Runs Lua source code as one atomic step.";
  row.since = "2.6.0";
  row.arguments = "script:string numkeys:integer [key]... [arg:string]...";
  row.key_notes = kWriteNotes;
  return row;
}

constexpr CommandRow EvalSha() {
  CommandRow row = RowOf("evalsha", kFlagMayReplicate, kWrites);
  row.summary = "Like EVAL, for a cached script that is named by its hash.";
  row.since = "2.6.0";
  row.arguments = "sha1:string numkeys:integer [key]... [arg:string]...";
  return row;
}

constexpr CommandRow EvalRo() {
  CommandRow row = RowOf("eval_ro", kFlagReadonly, kReads);
  row.summary = "Like EVAL, but the script may not write.";
  row.since = "7.0.0";
  row.arguments = "script:string numkeys:integer [key]... [arg:string]...";
  row.key_notes = kReadNotes;
  return row;
}

constexpr CommandRow EvalShaRo() {
  CommandRow row = RowOf("evalsha_ro", kFlagReadonly, kReads);
  row.summary = "Like EVALSHA, but the script may not write.";
  row.since = "7.0.0";
  row.arguments = "sha1:string numkeys:integer [key]... [arg:string]...";
  return row;
}

constexpr CommandRow Fcall() {
  CommandRow row = RowOf("fcall", kFlagMayReplicate, kWrites);
  row.check = CheckFcall;
  row.summary = "Runs a function of a loaded library as one atomic step.";
  row.since = "7.0.0";
  row.complexity = "That of the function";
  row.arguments = "function:string numkeys:integer [key]... [arg:string]...";
  row.key_notes = kWriteNotes;
  return row;
}

constexpr CommandRow FcallRo() {
  CommandRow row = Fcall();
  row.name = "fcall_ro";
  row.flags = kEvalFlags | kFlagReadonly;
  row.key_use = kReads;
  row.summary = "Like FCALL, for functions with the no-writes flag.";
  row.key_notes = kReadNotes;
  return row;
}

constexpr std::string_view kMove =
    "local moved = redis.pcall('copy', KEYS[1], KEYS[1], 'db', ARGV[1]) "
    "if moved == 1 then redis.call('del', KEYS[1]) end "
    "return moved";

constexpr CommandRow Move() {
  CommandRow row;
  row.name = "move";
  row.arity = 3;
  row.flags = kFlagWrite | kFlagFast;
  row.acl = kAclKeyspace;
  row.keys = kFirstKey;
  row.key_use = kWrites;
  row.kind = RowKind::kScript;
  row.summary = "Transfers a key out of this database, unless the target has one of that name.";
  row.since = "1.0.0";
  row.group = "generic";
  row.complexity = "O(1)";
  row.arguments = "key db:integer";
  return row;
}

constexpr CommandRow kRows[] = {Eval(),  EvalSha(), EvalRo(), EvalShaRo(),
                                Fcall(), FcallRo(), Move()};

}  // namespace

std::span<const CommandRow> EvalCommands() { return kRows; }

std::string_view ScriptOf(const CommandRow& row) {
  return row.name == "move" ? kMove : std::string_view();
}

std::string_view MoveScript() { return kMove; }

}  // namespace kindred
