// The rows of this folder's commands, for families/families.h. Constant data; any thread.
#ifndef KINDRED_SORTED_SETS_SORTED_SET_FAMILIES_H_
#define KINDRED_SORTED_SETS_SORTED_SET_FAMILIES_H_

#include <span>
#include <vector>

#include "command/row.h"

namespace kindred {

std::span<const CommandRow> SortedSetMemberCommands();
std::span<const CommandRow> SortedSetRangeCommands();
std::span<const CommandRow> SortedSetRangeCountCommands();
std::span<const CommandRow> SortedSetPopCommands();
std::span<const CommandRow> SortedSetSampleCommands();
std::span<const CommandRow> SortedSetAlgebraCommands();

// All of them.
std::vector<std::span<const CommandRow>> SortedSetFamilies();

}  // namespace kindred

#endif  // KINDRED_SORTED_SETS_SORTED_SET_FAMILIES_H_
