// Reading the nodes below one node. `node` is a whole node, and ranks count from its first entry.
//
// Functions of one thread. They throw as a Tree does.
#ifndef KINDRED_TREE_NODE_WALK_H_
#define KINDRED_TREE_NODE_WALK_H_

#include <cstdint>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "tree/page_set.h"

namespace kindred {

// The node that an inner entry of a node of `level` links to.
std::string_view ChildOf(PageSet& pages, const NodeEntry& entry, uint8_t level);

NodeEntry FindEntry(PageSet& pages, std::string_view node, uint64_t rank);
// How many entries have a key that is less than `key`, or with `is_upper` not greater.
uint64_t CountBefore(PageSet& pages, std::string_view node, std::string_view key, bool is_upper);

// The entries in [from, to). False: `visit` has returned false.
bool VisitEntries(PageSet& pages, std::string_view node, uint64_t from, uint64_t to, bool descends,
                  absl::FunctionRef<bool(const NodeEntry&)> visit);

// Asks for every page that the entries in [from, to) need, and visits those that are at hand. It
// does not throw for the others.
void VisitPages(PageSet& pages, std::string_view node, uint64_t from, uint64_t to,
                absl::FunctionRef<void(uint64_t number, std::string_view bytes)> visit);

}  // namespace kindred

#endif  // KINDRED_TREE_NODE_WALK_H_
