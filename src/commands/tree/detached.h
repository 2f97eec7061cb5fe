// The subtrees that trims have cut off a list or a stream, and whose pages are not deleted yet.
// They are listed in the collection's value, so the write that unlinks a subtree also lists it, and
// the write that deletes a page also replaces it by its children. Each page is therefore either
// live or listed, whatever fails. A listed page never changes, and its number is not used again.
//
//   detached := entry*          a stack of links (tree/node.h), with the key "n" or "v"
//
// The key says whether the page holds a node or a value.
//
// Functions of one thread. They throw as a Tree does.
#ifndef KINDRED_TREE_DETACHED_H_
#define KINDRED_TREE_DETACHED_H_

#include <cstddef>
#include <string>

#include "tree/page_set.h"

namespace kindred {

void DetachNode(const PageLink& link, std::string* detached);

// Frees up to `pages_max` pages; fewer if they are large. It goes depth first, so the stack grows
// by at most one node's links for each level.
void PruneDetached(PageSet& pages, size_t pages_max, std::string* detached);

}  // namespace kindred

#endif  // KINDRED_TREE_DETACHED_H_
