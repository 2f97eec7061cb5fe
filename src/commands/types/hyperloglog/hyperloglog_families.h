// The rows of this folder's commands, for families/families.h. Constant data; any thread.
#ifndef KINDRED_HYPERLOGLOG_HYPERLOGLOG_FAMILIES_H_
#define KINDRED_HYPERLOGLOG_HYPERLOGLOG_FAMILIES_H_

#include <span>
#include <vector>

#include "command/row.h"

namespace kindred {

std::span<const CommandRow> HyperLogLogCommands();

std::vector<std::span<const CommandRow>> HyperLogLogFamilies();

}  // namespace kindred

#endif  // KINDRED_HYPERLOGLOG_HYPERLOGLOG_FAMILIES_H_
