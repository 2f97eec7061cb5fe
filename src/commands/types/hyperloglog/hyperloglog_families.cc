#include "hyperloglog/hyperloglog_families.h"

namespace kindred {

std::vector<std::span<const CommandRow>> HyperLogLogFamilies() { return {HyperLogLogCommands()}; }

}  // namespace kindred
