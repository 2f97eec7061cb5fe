#include "sets/set_families.h"

namespace kindred {

std::vector<std::span<const CommandRow>> SetFamilies() { return {}; }

}  // namespace kindred
