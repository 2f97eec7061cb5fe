// Asserts those invariants of docs/internals/protocol.md that no node can check by itself, from the
// disks, messages and replies of a whole World. It only reads, and draws no random number, so a
// seed runs the same with and without it.
#ifndef KINDRED_TESTS_SIM_INVARIANTS_H_
#define KINDRED_TESTS_SIM_INVARIANTS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "causal/record.h"
#include "message/repair_messages.h"
#include "tests/sim/lincheck.h"
#include "tests/sim/world.h"

namespace kindred {

// With their numbers on that page.
enum class Invariant : uint8_t {
  kLeaseReads = 8,
  kRetries = 9,
  kWholeGroups = 10,     // groups.h
  kUnchangedReads = 11,  // serializability.h
  kCommitRecords = 14,
  kNewReplicas = 15,
  kTombstones = 16,
};

// The first failed assertion of each.
using BrokenInvariants = std::map<Invariant, std::string>;

class InvariantMonitor {
 public:
  // It adds itself to `world.on_message`, and has to last while the world runs. So does `history`,
  // to which the clients append (workload.h).
  InvariantMonitor(World& world, const std::vector<Op>& history);

  BrokenInvariants Finish();

 private:
  // When a node was last seen to be no replica of the counter.
  struct Outsider {
    uint64_t epoch = 0;
    uint64_t seen_us = 0;
  };

  void OnMessage(const Message& message);
  void OnTick();

  void CheckLeaseRead(const Op& read);
  void CheckRunOnce(size_t node);
  void CheckCommitRecords(size_t node);
  void CheckNewReplica(size_t node);
  void CheckTombstone(const SettleAsk::Item& item, const ClusterView& view);

  bool IsCommitStored(const std::string& decision);
  bool MayBeApplied(const Guarded::Item& write);
  Record SyncedRecord(size_t node, const std::string& record_key);
  void Fail(Invariant invariant, size_t node, const std::string& what);

  World& world_;
  const std::vector<Op>& history_;
  std::set<std::string> committed_;            // record keys of decisions
  std::map<std::string, Outsider> outsiders_;  // by node id
  BrokenInvariants broken_;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_INVARIANTS_H_
