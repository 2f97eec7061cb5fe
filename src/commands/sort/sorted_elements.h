// The elements that a SORT selects from a list, a set or a sorted set. To sort them it holds all of
// them in memory. With BY nosort it reads only those of a list or a sorted set that LIMIT leaves.
//
// A pure function, any thread.
#ifndef KINDRED_SORT_SORTED_ELEMENTS_H_
#define KINDRED_SORT_SORTED_ELEMENTS_H_

#include <string>
#include <vector>

#include "collection/command_keys.h"
#include "sort/sort_options.h"

namespace kindred {

// Of keys[0], in the order of the reply. It may throw (tree/tree_stop.h).
std::vector<std::string> SortedElements(CommandKeys& keys, const SortOptions& options);

}  // namespace kindred

#endif  // KINDRED_SORT_SORTED_ELEMENTS_H_
