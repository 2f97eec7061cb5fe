// The rows of this folder's commands, for families/families.h. Constant data; any thread.
#ifndef KINDRED_JSON_JSON_FAMILIES_H_
#define KINDRED_JSON_JSON_FAMILIES_H_

#include <span>
#include <vector>

#include "command/row.h"

namespace kindred {

std::span<const CommandRow> JsonGetCommands();
std::span<const CommandRow> JsonInspectCommands();
std::span<const CommandRow> JsonSetCommands();
std::span<const CommandRow> JsonScalarCommands();
std::span<const CommandRow> JsonArrayCommands();

// All of them.
inline std::vector<std::span<const CommandRow>> JsonFamilies() {
  return {JsonGetCommands(), JsonInspectCommands(), JsonSetCommands(), JsonScalarCommands(),
          JsonArrayCommands()};
}

}  // namespace kindred

#endif  // KINDRED_JSON_JSON_FAMILIES_H_
