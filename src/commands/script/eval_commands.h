// EVAL and its like: the rows, which clients and COMMAND see. The node makes a call of a script of
// them (coordinator/compound_executor.h). Constant data; any thread.
#ifndef KINDRED_SCRIPT_EVAL_COMMANDS_H_
#define KINDRED_SCRIPT_EVAL_COMMANDS_H_

#include <span>
#include <string_view>

#include "command/row.h"

namespace kindred {

std::span<const CommandRow> EvalCommands();

// The script that a command is, such as MOVE; empty: it is none of its own. Its keys are those of
// the command, its arguments what stands behind them.
std::string_view ScriptOf(const CommandRow& row);
// EVAL, FCALL and their variants. MOVE runs as a script, too, but is none.
inline bool IsClientScript(const CommandRow& row) {
  return row.kind == RowKind::kScript && ScriptOf(row).empty();
}
std::string_view MoveScript();  // that of MOVE
// Runs a SORT that reads other keys, which its arguments spell.
inline constexpr std::string_view kSortScript = "return redis.pcall(unpack(ARGV))";

}  // namespace kindred

#endif  // KINDRED_SCRIPT_EVAL_COMMANDS_H_
