#include "sorted_sets/sorted_set_families.h"

namespace kindred {

std::vector<std::span<const CommandRow>> SortedSetFamilies() {
  return {SortedSetMemberCommands(), SortedSetRangeCommands(),  SortedSetRangeCountCommands(),
          SortedSetPopCommands(),    SortedSetSampleCommands(), SortedSetAlgebraCommands()};
}

}  // namespace kindred
