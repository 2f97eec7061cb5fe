// The commands of Redis 8 and its modules that Kindred leaves out on purpose. A pure function.
#ifndef KINDRED_COMMAND_LEFT_OUT_H_
#define KINDRED_COMMAND_LEFT_OUT_H_

#include <string>

#include "command/row.h"

namespace kindred {

// The error for a command that has no row. It names the feature if that is left out, and always
// begins with "ERR unknown command", by which clients probe for features.
std::string MissingCommandError(Args args);

}  // namespace kindred

#endif  // KINDRED_COMMAND_LEFT_OUT_H_
