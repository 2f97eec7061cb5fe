// The rows of the commands on strings.
// Each family stands beside its handlers in the file of its name. Constant data; any thread.
#ifndef KINDRED_STRINGS_STRING_FAMILIES_H_
#define KINDRED_STRINGS_STRING_FAMILIES_H_

#include <span>

#include "command/row.h"

namespace kindred {

std::span<const CommandRow> StringCommands();       // GET, MGET, GETEX, APPEND, ...
std::span<const CommandRow> StringSetCommands();    // SET, SETEX, MSET, ...
std::span<const CommandRow> StringRangeCommands();  // SETRANGE, GETRANGE, SUBSTR
std::span<const CommandRow> ConditionalCommands();  // DELEX, DELIFEQ, DIGEST, MSETEX
std::span<const CommandRow> CounterCommands();      // INCR, INCRBYFLOAT, ...
std::span<const CommandRow> IncrexCommands();       // INCREX
std::span<const CommandRow> LcsCommands();          // LCS

}  // namespace kindred

#endif  // KINDRED_STRINGS_STRING_FAMILIES_H_
