#include "streams/stream_families.h"

namespace kindred {

std::vector<std::span<const CommandRow>> StreamFamilies() { return {}; }

}  // namespace kindred
