// The command _script, by which nodes have each other run scripts (script/script_call.h).
//
// Constant data; any thread.
#ifndef KINDRED_SCRIPT_SCRIPT_ROW_H_
#define KINDRED_SCRIPT_SCRIPT_ROW_H_

#include "command/row.h"

namespace kindred {

const CommandRow& ScriptRow();

}  // namespace kindred

#endif  // KINDRED_SCRIPT_SCRIPT_ROW_H_
