// The rows of this folder's commands, for families/families.h. Constant data; any thread.
#ifndef KINDRED_SORT_SORT_FAMILIES_H_
#define KINDRED_SORT_SORT_FAMILIES_H_

#include <span>
#include <vector>

#include "command/row.h"

namespace kindred {

std::span<const CommandRow> SortCommands();

std::vector<std::span<const CommandRow>> SortFamilies();

}  // namespace kindred

#endif  // KINDRED_SORT_SORT_FAMILIES_H_
