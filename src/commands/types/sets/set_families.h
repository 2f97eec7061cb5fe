// The rows of this folder's commands, for families/families.h. Constant data; any thread.
#ifndef KINDRED_SETS_SET_FAMILIES_H_
#define KINDRED_SETS_SET_FAMILIES_H_

#include <span>
#include <vector>

#include "command/row.h"

namespace kindred {

std::vector<std::span<const CommandRow>> SetFamilies();

}  // namespace kindred

#endif  // KINDRED_SETS_SET_FAMILIES_H_
