// The rows of this folder's commands, for families/families.h. Constant data; any thread.
#ifndef KINDRED_BLOOM_BLOOM_FAMILIES_H_
#define KINDRED_BLOOM_BLOOM_FAMILIES_H_

#include <span>
#include <vector>

#include "command/row.h"

namespace kindred {

std::span<const CommandRow> BloomItemCommands();
std::span<const CommandRow> BloomInfoCommands();

// All of them.
inline std::vector<std::span<const CommandRow>> BloomFamilies() {
  return {BloomItemCommands(), BloomInfoCommands()};
}

}  // namespace kindred

#endif  // KINDRED_BLOOM_BLOOM_FAMILIES_H_
