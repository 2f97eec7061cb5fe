// Starts the transactions that have left the queue (coordinator/group_queue.h). Small, independent
// ones wait for the end of the turn and start as one TransactionRun. They share one write of a
// commit record, and one announcement of the outcome.
//
// A shared run is as slow as its slowest participant. So a job starts alone if it only reads, or if
// one of its keys is contended or lacks a majority.
//
// Admission control cannot count the keys that scripts discover. A run with many of them waits here
// for room, before it locks or prepares anything.
//
// Owned by its loop's Coordinator.
#ifndef KINDRED_COORDINATOR_TRANSACTION_STARTER_H_
#define KINDRED_COORDINATOR_TRANSACTION_STARTER_H_

#include <cstddef>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

#include "coordinator/group_job.h"
#include "coordinator/transaction_run.h"
#include "loop/waits.h"
#include "request/turn.h"

namespace kindred {

class ContendedKeys;
struct Settings;

class TransactionStarter {
 public:
  // One for each loop. It outlives the objects that are constructed with it.
  struct Deps {
    const Settings& settings;
    ContendedKeys& contended;
    const TransactionRun::Deps& transaction_run;
  };

  explicit TransactionStarter(const Deps& deps);

  // Jobs that have to run together. Ends each of them, maybe at once.
  void Start(std::vector<Job> jobs, const Turn& turn);

  // A number of discovered keys, which count towards the limit while the ticket exists.
  using Ticket = std::shared_ptr<const size_t>;
  // False: there is no room now, and `then` runs when there is.
  bool Admit(const Ticket& ticket, Waits::Then then);

  bool WantsEndTurn() const { return !waiting_.empty() || (!for_room_.empty() && HasRoom()); }
  void EndTurn(const Turn& turn);

 private:
  bool HasRoom() const;
  bool MayShare(const Job& job, const Turn& turn) const;
  void Run(std::vector<Job> jobs, const Turn& turn);

  const Deps& deps_;
  std::vector<Job> waiting_;  // for the end of the turn; no two have the same key
  std::vector<std::weak_ptr<const size_t>> admitted_;
  std::deque<std::pair<Ticket, Waits::Then>> for_room_;
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_TRANSACTION_STARTER_H_
