// One loop's snapshot of the cluster. It is replaced only between turns, as a Turn refers to it.
//
// Owned by its loop.
#ifndef KINDRED_LOOP_LOOP_VIEW_H_
#define KINDRED_LOOP_LOOP_VIEW_H_

#include <cstdint>
#include <memory>

#include "state/cluster_state.h"

namespace kindred {

class LoopView {
 public:
  explicit LoopView(const ClusterState& cluster) : cluster_(cluster) {}

  // The latest snapshot; good until the next call.
  const ClusterView& Latest() {
    const uint64_t version = cluster_.view_version();
    if (version != version_ && !is_kept_) {
      view_ = cluster_.view();
      version_ = version;
    }
    return *view_;
  }

  // Runs `act`, which may call Latest(), without ending the turn: its view stays.
  template <typename Act>
  void WithinTurn(const Act& act) {
    is_kept_ = true;
    act();
    is_kept_ = false;
  }

 private:
  const ClusterState& cluster_;
  std::shared_ptr<const ClusterView> view_;
  uint64_t version_ = UINT64_MAX;
  bool is_kept_ = false;
};

}  // namespace kindred

#endif  // KINDRED_LOOP_LOOP_VIEW_H_
