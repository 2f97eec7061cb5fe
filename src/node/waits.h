// What goes on when the disk, a worker or the clock has got further.
//
// Owned by its loop's Coordinator.
#ifndef KINDRED_NODE_WAITS_H_
#define KINDRED_NODE_WAITS_H_

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "node/job.h"

namespace kindred {

class Waits {
 public:
  using Then = std::function<void(const Turn&)>;

  explicit Waits(JobIds& ids) : ids_(ids) {}

  void UntilDurable(uint64_t sequence, Then then, const Turn& turn) {
    turn.out->syncs.push_back({Add(std::move(then)), sequence});
  }
  // `task` runs on another thread.
  void UntilComputed(std::function<void()> task, Then then, const Turn& turn) {
    turn.out->tasks.push_back({Add(std::move(then)), std::move(task)});
  }
  void UntilTick(Then then) { for_tick_.push_back(std::move(then)); }

  // Of a sync or a task in the outbox.
  void OnEnded(uint64_t id, const Turn& turn) {
    if (const auto found = by_id_.extract(id)) found.mapped()(turn);
  }
  void OnTick(const Turn& turn) {
    for (const Then& then : std::exchange(for_tick_, {})) then(turn);
  }

 private:
  uint64_t Add(Then then) { return by_id_.emplace(ids_.Next(), std::move(then)).first->first; }

  JobIds& ids_;
  absl::flat_hash_map<uint64_t, Then> by_id_;
  std::vector<Then> for_tick_;
};

}  // namespace kindred

#endif  // KINDRED_NODE_WAITS_H_
