#ifndef KINDRED_TOPOLOGY_REPLICA_FILLER_H_
#define KINDRED_TOPOLOGY_REPLICA_FILLER_H_

// One run of the search in topology/assignment.h for the sets of replicas, without regard to which
// of them is the first. Plain data with one owner, used once.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "topology/assignment_input.h"
#include "topology/replica_counts.h"

namespace kindred {

class ReplicaFiller {
 public:
  // `pins` has one node per vnode that is and stays among its replicas, or is empty. REQUIRES: no
  // node is pinned more often than its share of replicas. `input` outlives the filler.
  // `looks` is as in Assign.
  ReplicaFiller(const AssignmentInput& input, const std::vector<uint16_t>& pins, uint64_t* looks);

  // The replicas of each vnode; a pinned one at the front.
  Assignment Fill();

 private:
  // How the search came to a vnode: `node` is what it would hand to vnode `to`.
  struct Step {
    uint32_t to;
    uint16_t node;
  };
  // Free ones move no replica more than there have to be: what the vnode hands on is new to it, or
  // goes back to where it was.
  enum class Steps { kFree, kAll };
  struct Search {
    Steps allowed;
    std::vector<uint32_t> queue;             // vnodes that would hand on a replica
    std::vector<std::optional<Step>> steps;  // of each vnode
    std::vector<uint16_t> untried;           // domains
  };

  void KeepWhatMayStay();
  void ChooseWhoStays(uint32_t vnode);
  bool Keep(uint32_t vnode, const std::vector<uint16_t>& nodes);
  void MoveDirectly();
  void DropSurplus();
  void FillOpen(uint32_t vnode);
  bool FillByChain(uint32_t vnode, Steps allowed);
  std::optional<uint32_t> Visit(uint32_t from, Search* search);
  void HandOn(uint32_t last, const std::vector<std::optional<Step>>& steps);

  bool Pinned(uint32_t vnode, uint16_t node) const {
    return !pins_.empty() && pins_[vnode] == node;
  }
  bool Had(uint32_t vnode, uint16_t node) const {
    return std::ranges::count(input_.now[vnode], node) > 0;
  }
  bool HasDomain(uint32_t vnode, uint16_t domain) const;
  std::optional<uint16_t> MostWanting(uint32_t vnode) const;
  void Add(uint32_t vnode, uint16_t node);
  void Remove(uint32_t vnode, uint16_t node);

  const AssignmentInput& input_;
  const std::vector<uint16_t>& pins_;
  size_t domain_count_;
  Assignment sets_;
  ReplicaCounts counts_;
  uint64_t* looks_;
};

}  // namespace kindred

#endif  // KINDRED_TOPOLOGY_REPLICA_FILLER_H_
