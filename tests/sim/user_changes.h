// Clients that change the users at any node. Each change replaces the text and is told what it
// replaced, so the roster is a register whose history must be linearizable. An answered change is
// also in force on every node that the asked node was linked to all along, and in the end all
// members have the same roster.
#ifndef KINDRED_TESTS_SIM_USER_CHANGES_H_
#define KINDRED_TESTS_SIM_USER_CHANGES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/lincheck.h"
#include "tests/sim/world.h"

namespace kindred {

class UserChanges {
 public:
  UserChanges(World& world, uint64_t timeout_ms) : world_(world), timeout_ms_(timeout_ms) {}

  // One change at a node; some change nothing.
  void Run(size_t node);

  const std::vector<Op>& history() const { return history_; }
  // Which promise was broken, but for the order of changes; empty: none.
  std::string Wrong() const;

 private:
  void OnReply(size_t index, const std::string& reply);
  void CheckInForce(size_t index, size_t node,
                    const std::vector<ClusterState::PeerLink>& links_before, uint64_t base_time);

  World& world_;
  const uint64_t timeout_ms_;
  std::vector<Op> history_;
  std::string wrong_;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_USER_CHANGES_H_
