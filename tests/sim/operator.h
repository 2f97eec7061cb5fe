// Somebody who runs a calm World of servers by hand: starts and kills nodes, restores disks, types
// the commands of the manual, and follows its runbook. Each verb lets virtual time pass until it is
// done. What a process does by itself when it is refused is done here, too.
#ifndef KINDRED_TESTS_SIM_OPERATOR_H_
#define KINDRED_TESTS_SIM_OPERATOR_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/world.h"

namespace kindred {

class Operator {
 public:
  static constexpr uint64_t kSecondUs = 1'000'000;

  // For so many servers with default settings; with `joiner` one more that is empty.
  static WorldOptions Servers(size_t nodes, const Rules& rules = {}, bool joiner = false);
  // The same with a joiner. Node i is in zone i % 3.
  static WorldOptions ThreeZones(size_t nodes, const Rules& rules = {});

  Operator(uint64_t seed, const WorldOptions& options) : world_(seed, options) { Wait(0.3); }

  World& world() { return world_; }
  const ClusterView& view(size_t node) { return world_.node(node).node().view(); }
  std::string IdOf(size_t node) { return world_.node(node).id(); }
  bool IsMember(size_t node);  // it is up, and has a cluster
  std::optional<RollbackGuard::Refusal> RefusalOf(size_t node) {
    return world_.node(node).shared().guard().refusal();
  }

  void Wait(double seconds);
  bool WaitUntil(const std::function<bool()>& is_so, double seconds);
  // The reply; empty: the node has died. The test fails if it lives and does not answer.
  std::string Ask(size_t node, std::vector<std::string> args, const Consistency& consistency = {});
  // The error; nothing: no answer.
  std::optional<std::string> Change(size_t node, std::vector<std::string> words);
  void BeginChange(size_t node, std::vector<std::string> words);
  void Join(size_t node, size_t member);                                 // asks once
  void Replace(size_t node, const std::string& lost_id, size_t member);  // likewise
  // Drops all messages between the nodes of the two groups, or ends that.
  void SetCut(const std::vector<size_t>& some, const std::vector<size_t>& others, bool is_cut);
  std::vector<size_t> AllBut(const std::vector<size_t>& nodes);
  void Restore(size_t node, const MemoryStore& image);
  void Wipe(size_t node);  // it stays down

  // Nothing moves, and all `members` are up, whole, and agree.
  bool IsHealthy(size_t at, size_t members);
  // Leads back to that, with all nodes that can be started. False: it does not.
  bool FollowRunbook();
  // A line for each node.
  std::string Status();

  bool refills = true;  // outdated nodes replace themselves
  // Vnodes for which a recovery has said that they may lack writes.
  std::set<uint32_t> at_risk;
  bool has_kept_old = false;

 private:
  void HeedRefusals();
  std::optional<size_t> FindSurvivor();
  void TakeStep(size_t at);

  World world_;
  std::set<size_t> successors_;  // that have not joined yet
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_OPERATOR_H_
