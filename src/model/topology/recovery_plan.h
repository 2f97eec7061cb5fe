// Plans a forced recovery from the loss of a quorum: the topology without nodes that are lost for
// good, even though some vnodes have no surviving majority.
//
// It is a move (topology/moves.h) from the surviving replicas. Where they are a minority, an
// acknowledged write may be on only one of them. The vnode is therefore padded with empty *seats*
// until a majority takes all survivors. Reads, grants, the conclusion of groups and the filling of
// new replicas then see every surviving copy, by their usual rules.
//
// Pure functions.
#ifndef KINDRED_TOPOLOGY_RECOVERY_PLAN_H_
#define KINDRED_TOPOLOGY_RECOVERY_PLAN_H_

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/rule.h"
#include "topology/topology.h"

namespace kindred {

// A recovery skips so many epochs: the lost nodes may have agreed on some that no survivor knows.
inline constexpr uint64_t kRecoverySkippedEpochs = 1000;

// Vnodes, ascending. Each list is a subset of the one before it.
struct RecoveryLoss {
  std::vector<uint32_t> without_majority;
  std::vector<uint32_t> at_risk;       // a majority is lost, so acknowledged writes may be
  std::vector<uint32_t> without_copy;  // no survivor has held it whole
};

// REQUIRES, for both: `lost` are ids of members, and some member is not among them.
RecoveryLoss LossOfRecovery(const Topology& topology, std::span<const std::string> lost);
// A change that was under way is dropped. A single survivor has nothing to move.
Topology PlanRecovery(const Topology& topology, std::span<const std::string> lost,
                      Rule asks_all = true);

}  // namespace kindred

#endif  // KINDRED_TOPOLOGY_RECOVERY_PLAN_H_
