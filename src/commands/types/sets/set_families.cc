#include "sets/set_families.h"

#include "sets/set_rows.h"

namespace kindred {

std::vector<std::span<const CommandRow>> SetFamilies() {
  return {SetMemberCommands(), SetRandomCommands(), SetAlgebraCommands()};
}

}  // namespace kindred
