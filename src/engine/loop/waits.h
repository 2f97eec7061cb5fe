// Callbacks that wait for the disk, a worker thread or a timer.
//
// Owned by its loop.
#ifndef KINDRED_LOOP_WAITS_H_
#define KINDRED_LOOP_WAITS_H_

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "loop/job_ids.h"
#include "request/turn.h"
#include "store/store.h"

namespace kindred {

class Waits {
 public:
  using Then = std::function<void(const Turn&)>;
  using ThenWithPage = std::function<void(Page&&, const Turn&)>;

  explicit Waits(JobIds& ids);

  void UntilDurable(uint64_t sequence, Then then, const Turn& turn);
  // `task` runs on another thread.
  void UntilComputed(std::function<void()> task, Then then, const Turn& turn);
  // The scan gets its ticket here.
  void UntilScanned(Outbox::Scan scan, ThenWithPage then, const Turn& turn);
  void UntilTick(Then then) { for_tick_.push_back(std::move(then)); }

  // Of a sync or a task in the outbox.
  void OnEnded(uint64_t id, const Turn& turn);
  void OnScanned(uint64_t ticket, Page&& page, const Turn& turn);
  void OnTick(const Turn& turn) {
    for (const Then& then : std::exchange(for_tick_, {})) then(turn);
  }

 private:
  uint64_t Add(Then then);

  JobIds& ids_;
  absl::flat_hash_map<uint64_t, Then> by_id_;
  uint64_t last_ticket_ = 0;
  absl::flat_hash_map<uint64_t, ThenWithPage> by_ticket_;
  std::vector<Then> for_tick_;
};

// Runs `then` with the next tick, once, however often that is wanted until then. It outlives the
// ticks of `waits`.
class NextTick {
 public:
  NextTick(Waits& waits, Waits::Then then);
  NextTick(const NextTick&) = delete;

  void Want() {
    if (std::exchange(is_wanted_, true)) return;
    waits_.UntilTick([this](const Turn& turn) {
      is_wanted_ = false;
      then_(turn);
    });
  }

 private:
  Waits& waits_;
  const Waits::Then then_;
  bool is_wanted_ = false;
};

}  // namespace kindred

#endif  // KINDRED_LOOP_WAITS_H_
