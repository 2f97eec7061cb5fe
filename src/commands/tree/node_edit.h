// How a tree changes: a range of its entries is replaced by others, or scattered entries are
// erased. The pages on the way are rewritten. One that has become too small is joined with a
// neighbour, and what has become too large is cut into even pieces.
//
// Functions of one thread. They throw as a Tree does.
#ifndef KINDRED_TREE_NODE_EDIT_H_
#define KINDRED_TREE_NODE_EDIT_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "tree/page_set.h"

namespace kindred {

struct NodeEdit {
  uint64_t from = 0, to = 0;  // ranks
  std::string_view entries;   // encoded; no view into the tree
  bool frees_values = true;   // false: the replaced entries move elsewhere, with their pages
  // Not null: subtrees that lie wholly in the range are added here, unread (tree/detached.h).
  // REQUIRES: no entries
  std::string* detached = nullptr;
};

// The new root of a tree. A root may be twice as large as a page.
std::string EditRoot(PageSet& pages, std::string_view root, const NodeEdit& edit);

// A leaf after the edit, however large.
std::string EditLeaf(PageSet& pages, std::string_view leaf, const NodeEdit& edit);

struct RankErasure {
  std::span<const uint64_t> ranks;  // ascending, and all in the node
  uint64_t begin = 0;               // the rank of the node's first entry
};

// Entries stay in their pages, unless these are joined. So a page is sent as what it has lost.
std::string EraseFromRoot(PageSet& pages, std::string_view root, RankErasure erasure);
std::string EraseFromLeaf(PageSet& pages, std::string_view leaf, RankErasure erasure);

}  // namespace kindred

#endif  // KINDRED_TREE_NODE_EDIT_H_
