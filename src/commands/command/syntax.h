#ifndef KINDRED_COMMAND_SYNTAX_H_
#define KINDRED_COMMAND_SYNTAX_H_

// How a command is typed, in one line as Redis's manual has it:
//
//   SET key value [NX | XX] [GET] [EX seconds | KEEPTTL]
//   MSET key value [key value ...]
//   BITOP <AND | OR | XOR | NOT> destkey key [key ...]
//
// What stands in [] may be left out, of what stands in <> one is needed. Pure functions, any
// thread.

#include <string>

#include "command/row.h"

namespace kindred {

std::string SyntaxOf(const CommandRow& row);

// The name alone: "CLIENT ID".
std::string TypedName(const CommandRow& row);

}  // namespace kindred

#endif  // KINDRED_COMMAND_SYNTAX_H_
