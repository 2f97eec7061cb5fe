#include "script/script_row.h"

#include <memory>
#include <string>
#include <string_view>

#include "base/check.h"
#include "script/eval_commands.h"
#include "script/interpreter.h"
#include "script/script_call.h"
#include "script/script_run.h"
#include "script/scripts.h"

namespace kindred {
namespace {

void RunScript(KeyDrafts keys, Args args, const Call& call, ReplyWriter& reply) {
  CHECK(call.script != nullptr && call.script->scripts != nullptr);
  ScriptCall script_call;
  if (!ReadScriptCall(args, &script_call)) return reply.Error("ERR a malformed call of a script");
  Scripts& scripts = *call.script->scripts;
  std::shared_ptr<const Script> script = script_call.is_function
                                             ? scripts.libraries()->Find(script_call.sha)
                                             : scripts.Find(script_call.sha);
  if (script == nullptr) {
    if (script_call.source.empty()) {
      call.script->missing_inputs.source = true;
      return reply.Nil();
    }
    const auto added = scripts.Add(script_call.source, false);
    if (!added.ok()) return reply.Error(std::string(added.status().message()));
    script = *added;
  }
  ScriptRun run(*script, script_call, keys, call);
  std::string bytes;
  ReplyWriter own(&bytes, reply.protocol(), reply.room());
  if (script->source == kSortScript) run.set_passes_on_to(&own);
  Interpreter::OfThread().Run(run, own);
  if (own.is_dropped()) reply.Drop();
  run.OnEnd(bytes);
  if (script_call.traced != 0) bytes.insert(0, run.trace().Encode());
  reply.Raw(bytes);
  if (script->source == MoveScript()) TellAsMove(call.events);
}

constexpr CommandRow kRow = {.name = kScriptCommand,
                             .arity = -static_cast<int>(kScriptKeysAt),
                             .flags = kFlagWrite,
                             .keys = {kScriptKeysAt, -1, 2, kScriptKeysAt - 1},
                             .key_use = kKeyReadWrite | kKeyAccess | kKeyUpdate,
                             .kind = RowKind::kScript,
                             .script = RunScript,
                             .db_of_key = DbOfScriptKey};

}  // namespace

const CommandRow& ScriptRow() { return kRow; }

}  // namespace kindred
