// Runs the tasks of searches on workers, as a multilevel feedback queue. A query begins in the lane
// of short ones. When it has done that lane's share of work it moves on to the next lane, or, if
// that is full, stops and waits there to begin again. So long queries take only a few cores, and no
// short one waits behind them.
//
// Owned by its loop.
#ifndef KINDRED_SCATTER_SEARCH_WORKERS_H_
#define KINDRED_SCATTER_SEARCH_WORKERS_H_

#include <array>
#include <atomic>
#include <deque>
#include <functional>
#include <memory>

#include "indexing/indexes.h"
#include "loop/waits.h"

namespace kindred {

class SearchWorkers {
 public:
  enum Lane : uint8_t { kShort, kMedium, kLong, kLanes };

  // A task's place in a lane. Used by its worker.
  class Seat {
   public:
    Seat(SearchWorkers& workers, Lane lane) : workers_(workers), lane_(lane) {}

    // For each check of a search::Deadline. False: the task is to return, and will run again.
    bool Spend();
    bool is_evicted() const { return is_evicted_; }

   private:
    friend class SearchWorkers;

    SearchWorkers& workers_;
    Lane lane_;
    size_t spent_ = 0;
    bool is_evicted_ = false;
  };
  using Task = std::function<void(Seat& seat)>;

  // The first two outlive it.
  SearchWorkers(Waits& waits, Indexes::Counters& shared, uint32_t loops);

  void Run(Lane lane, Task task, Waits::Then then, const Turn& turn);
  void OnTick(const Turn& turn);

 private:
  struct Waiting {
    Task task;
    Waits::Then then;
    Seat seat;
  };

  // Any thread.
  bool Enter(Lane lane);
  void Leave(Lane lane) { --*busy_[lane]; }

  void GoOn(Lane lane, const Turn& turn);
  void OnEnded(Waiting& ended, const Turn& turn);

  Waits& waits_;
  size_t ended_ = 0;                       // in the medium lane
  std::atomic<size_t> short_queries_ = 0;  // of this loop; all loops share the other lanes
  const std::array<std::atomic<size_t>*, kLanes> busy_;
  const std::array<size_t, kLanes> busy_max_;
  std::array<std::deque<std::shared_ptr<Waiting>>, kLanes> waiting_;  // one for a request at most
};

}  // namespace kindred

#endif  // KINDRED_SCATTER_SEARCH_WORKERS_H_
