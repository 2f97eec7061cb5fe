// Release 0.2.0 chooses the next topology outside a move by a conditional write to one key, which
// accepts only a later epoch. This release votes (cluster/successor_vote.h). The two agree,
// although members learn at different times that all have been upgraded. tests/models/topology.py
// checks it:
//
//   1. While the key is in use, a node first writes it, and then proposes what stands there.
//   2. A node *retires* the key when all members are upgraded, and a read of it after that finds no
//      later epoch. Then no old node has chosen a successor, and none will.
//
// A node that has never been in a cluster with an old one starts with the key retired.
//
//   meta  topology-key-retired -> [1]
//
// Owned by its loop's Members; only that of loop 0 is active.
#ifndef KINDRED_CLUSTER_TOPOLOGY_KEY_H_
#define KINDRED_CLUSTER_TOPOLOGY_KEY_H_

#include <cstdint>

#include "cluster/successor_vote.h"
#include "request/settings.h"
#include "request/turn.h"
#include "routing/router.h"
#include "store/store.h"

namespace kindred {

class TopologyKey {
 public:
  // All but `view` outlive it.
  TopologyKey(const Settings& settings, Store& store, Router& router, const ClusterView& view);

  bool IsInUse(const ClusterView& view) const;
  // `then` hears what stands, maybe at once.
  void Write(const Topology& next, SuccessorVote::Then then, const Turn& turn);

  void OnTick(const Turn& turn);
  // Reads the key once for each view, while it is in use. `on_successor` hears of a later epoch.
  void Look(SuccessorVote::Then on_successor, const Turn& turn);

 private:
  const Settings& settings_;
  Store& store_;
  Router& router_;
  bool is_retired_ = false;
  bool is_stored_ = false;     // as retired
  uint64_t read_at_view_ = 0;  // its version
};

}  // namespace kindred

#endif  // KINDRED_CLUSTER_TOPOLOGY_KEY_H_
