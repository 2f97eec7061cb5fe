// Commands that have come back undone: the node that was sent them is not their keys' primary any
// more, or had no quorum at that moment. They are sent again.
//
// Commands of one connection on one key go to its primary without waiting for each other, and have
// to take effect in their order. So a command that has come back waits until those behind it have
// come back as well; then all go, one after the other. What is new waits behind them. If one behind
// it has been done instead, it comes too late, and is refused. Commands of different connections
// do not wait for each other.
//
// A plain value; jobs are in the order of their ids.
#ifndef KINDRED_ROUTING_RETURNED_JOBS_H_
#define KINDRED_ROUTING_RETURNED_JOBS_H_

#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "base/rule.h"
#include "routing/job.h"

namespace kindred {

class ReturnedJobs {
 public:
  explicit ReturnedJobs(Rule keeps_order) : keeps_order_(keeps_order) {}

  // It is not sent as long as this node goes by `outdated_epoch`, nor before `due_ms`. `job` must
  // live until it is removed.
  void Add(uint64_t id, const Job& job, uint64_t outdated_epoch = 0, uint64_t due_ms = 0) {
    jobs_[id] = {&job, outdated_epoch, due_ms};
    by_connection_.insert({job.connection, id});
  }
  bool Remove(uint64_t id);
  bool empty() const { return jobs_.empty(); }
  size_t size() const { return jobs_.size(); }

  // Those that have to take effect before this job.
  std::vector<uint64_t> Before(uint64_t id, const Job& job, size_t most = SIZE_MAX) const;
  bool IsAnyBefore(uint64_t id, const Job& job) const { return !Before(id, job, 1).empty(); }
  // Those that may be sent now, in their order.
  std::vector<uint64_t> Ready(std::span<const Job* const> on_their_way, uint64_t epoch,
                              uint64_t now_ms) const;

 private:
  struct Returned {
    const Job* job = nullptr;
    uint64_t outdated_epoch = 0;
    uint64_t due_ms = 0;
  };

  const Rule keeps_order_;
  absl::btree_map<uint64_t, Returned> jobs_;
  absl::btree_set<std::pair<uint64_t, uint64_t>> by_connection_;  // and id
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_RETURNED_JOBS_H_
