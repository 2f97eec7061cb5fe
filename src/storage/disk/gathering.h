#ifndef KINDRED_DISK_GATHERING_H_
#define KINDRED_DISK_GATHERING_H_

// How long the next commit gathers before it is synced. Fewer syncs, with fewer and fuller messages
// after them, are worth more than a moment; but a moment in which nobody comes is lost.
//
// Writers who wait for their answers come back after each sync: the commit gathers until as many
// wait as shared the last one, or 16, and at most until four times as long after that sync's
// beginning as it took. Who was alone waits for nobody. Where at least eight shared a sync and
// others came while it went on, there is always somebody on his way: then it gathers until 16 wait,
// or, where 32 or more shared it, as many again, up to 64. None of this lasts longer than 2 ms.
//
// Three nodes on two cores, 7,000 SET/s: 0.35 syncs a SET where nobody waits for the 16, 0.27 where
// they do, and a p99 of 11 and 7 ms . To wait for more than 16 at any time would cost
// one node with 50 connections up to two fifths of its writes, and to wait for 3 ms one with ten
// connections a third.

#include <chrono>
#include <cstddef>

namespace kindred {

struct Gathering {
  size_t batches = 1;                      // until so many wait, or until
  std::chrono::microseconds longest = {};  // so long after the last sync's beginning
};

// After a sync of so many `batches` that `took` so long, and at whose end so many were `waiting`.
Gathering NextGathering(size_t batches, size_t waiting, std::chrono::microseconds took);

struct Gathered {
  using Duration = std::chrono::steady_clock::duration;

  bool have_come = false;  // those that it has waited for
  Duration in_vain = {};   // how long writers have waited after the last one came
};

// Many batches can be of one writer, such as a pipeline or a transaction, and then nobody else
// comes. So waiting in vain may take only a small share of the time, and a little more for each
// wait that has paid. A token bucket.
class GatheringBudget {
 public:
  using Clock = std::chrono::steady_clock;

  bool Allows(Clock::time_point now) const { return now >= empty_until_; }
  void Note(const Gathered& gathered, Clock::time_point now);

 private:
  Clock::time_point empty_until_;
};

}  // namespace kindred

#endif  // KINDRED_DISK_GATHERING_H_
