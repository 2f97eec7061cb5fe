// Reading the nodes below one node. `node` is a whole node, and ranks count from its first entry.
//
// Functions of one thread. They throw as a Tree does.
#ifndef KINDRED_TREE_NODE_WALK_H_
#define KINDRED_TREE_NODE_WALK_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "tree/page_set.h"

namespace kindred {

// The node that an inner entry of a node of `level` links to.
std::string_view ChildOf(PageSet& pages, const NodeEntry& entry, uint8_t level);

// Searches below a root. A search goes on from where the last one has ended, unless it has to go
// back. So searches in ascending order read each node once, as a merge does.
class NodeCursor {
 public:
  // Both outlive it.
  NodeCursor(PageSet& pages, const std::string& root) : pages_(pages), root_(root) {}
  NodeCursor(const NodeCursor&) = delete;

  NodeEntry EntryAt(uint64_t rank);
  // How many entries have a key that is less than `key`, or with `is_upper` not greater.
  uint64_t CountBefore(std::string_view key, bool is_upper);

  // To be called before the root or one of its pages changes.
  void Reset() { path_.clear(); }

 private:
  // A place between the entries of a node.
  struct Place {
    std::string_view node;
    uint64_t node_rank = 0;
    std::string_view rest = EntriesOf(node);
    uint64_t rank = node_rank;
    std::string_view key_before = {};
  };

  // `is_before(key, end)`: an entry with that key, whose ranks end there, lies before the goal.
  const Place& Seek(const auto& is_before);

  PageSet& pages_;
  const std::string& root_;
  absl::InlinedVector<Place, 3> path_;  // from the root down; each is at the link to the next
};

// The entries in [from, to). False: `visit` has returned false.
bool VisitEntries(PageSet& pages, std::string_view node, uint64_t from, uint64_t to, bool descends,
                  absl::FunctionRef<bool(const NodeEntry&)> visit);

// Asks for every page that the entries in [from, to) need, and visits those that are at hand. It
// does not throw for the others.
void VisitPages(PageSet& pages, std::string_view node, uint64_t from, uint64_t to,
                absl::FunctionRef<void(uint64_t number, std::string_view bytes)> visit);

}  // namespace kindred

#endif  // KINDRED_TREE_NODE_WALK_H_
