#include "hashes/hash_families.h"

namespace kindred {

std::vector<std::span<const CommandRow>> HashFamilies() { return {}; }

}  // namespace kindred
