#include "lists/list_families.h"

namespace kindred {

std::vector<std::span<const CommandRow>> ListFamilies() {
  return {ListPushCommands(), ListIndexCommands(), ListSearchCommands(), ListMoveCommands(),
          ListMultiPopCommands()};
}

}  // namespace kindred
