// Runs the tasks of searches on workers, in order. A node gives them only some of its workers, so
// that scripts, long commands and the indexer always find one.
//
// Owned by its loop.
#ifndef KINDRED_SCATTER_SEARCH_WORKERS_H_
#define KINDRED_SCATTER_SEARCH_WORKERS_H_

#include <atomic>
#include <deque>
#include <functional>

#include "loop/waits.h"

namespace kindred {

class SearchWorkers {
 public:
  static constexpr size_t kBusyMax = 12;  // in all loops together

  // Both outlive it. `busy` is shared by all loops.
  SearchWorkers(Waits& waits, std::atomic<size_t>& busy) : waits_(waits), busy_(busy) {}

  void Run(std::function<void()> task, Waits::Then then, const Turn& turn);
  // Also with each tick, as another loop may have left a worker.
  void GoOn(const Turn& turn);

 private:
  struct Task {
    std::function<void()> run;
    Waits::Then then;
  };

  Waits& waits_;
  std::atomic<size_t>& busy_;
  size_t own_ = 0;            // of those
  std::deque<Task> waiting_;  // at most one for each request
};

}  // namespace kindred

#endif  // KINDRED_SCATTER_SEARCH_WORKERS_H_
