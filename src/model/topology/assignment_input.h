// What the assignment of vnodes to nodes starts from (topology/assignment.h). Plain values.
#ifndef KINDRED_TOPOLOGY_ASSIGNMENT_INPUT_H_
#define KINDRED_TOPOLOGY_ASSIGNMENT_INPUT_H_

#include <cstdint>
#include <vector>

#include "topology/shares.h"

namespace kindred {

// The nodes of each vnode; the first replica at the front.
using Assignment = std::vector<std::vector<uint16_t>>;

struct AssignmentInput {
  uint32_t replicas_per_vnode;
  std::vector<uint16_t> domains;  // as in SharesInput
  Shares shares;
  Assignment now;               // of all vnodes; may be short, or against the domains
  std::vector<uint32_t> order;  // the vnodes, in the order in which they are considered for moves
};

}  // namespace kindred

#endif  // KINDRED_TOPOLOGY_ASSIGNMENT_INPUT_H_
