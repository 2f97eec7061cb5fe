// The rows of this folder's commands, for families/families.h. Constant data; any thread.
#ifndef KINDRED_LISTS_LIST_FAMILIES_H_
#define KINDRED_LISTS_LIST_FAMILIES_H_

#include <span>
#include <vector>

#include "command/row.h"

namespace kindred {

std::span<const CommandRow> ListPushCommands();
std::span<const CommandRow> ListIndexCommands();
std::span<const CommandRow> ListSearchCommands();
std::span<const CommandRow> ListMoveCommands();
std::span<const CommandRow> ListMultiPopCommands();

std::vector<std::span<const CommandRow>> ListFamilies();

}  // namespace kindred

#endif  // KINDRED_LISTS_LIST_FAMILIES_H_
