// The rows of this folder's commands, for families/families.h. Constant data; any thread.
#ifndef KINDRED_GEO_GEO_FAMILIES_H_
#define KINDRED_GEO_GEO_FAMILIES_H_

#include <span>
#include <vector>

#include "command/row.h"

namespace kindred {

std::span<const CommandRow> GeoPointCommands();
std::span<const CommandRow> GeoSearchCommands();

// All of them.
std::vector<std::span<const CommandRow>> GeoFamilies();

}  // namespace kindred

#endif  // KINDRED_GEO_GEO_FAMILIES_H_
