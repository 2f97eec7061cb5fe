#include "sort/sort_families.h"

namespace kindred {

std::vector<std::span<const CommandRow>> SortFamilies() { return {SortCommands()}; }

}  // namespace kindred
