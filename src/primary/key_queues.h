// Which operations wait for which keys of a stripe, and in which order they get them. An operation
// takes its place in the queues of all of its keys in one step, and has them when it is the first
// of all. So of any two that share keys one is before the other in every queue, and none waits for
// another in a circle.
//
// Part of a stripe's primary; guarded by the stripe's lock.
#ifndef KINDRED_PRIMARY_KEY_QUEUES_H_
#define KINDRED_PRIMARY_KEY_QUEUES_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <span>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "request/operation.h"

namespace kindred {

class KeyQueues {
 public:
  // So many operations may wait for one key.
  explicit KeyQueues(size_t waiting_max) : waiting_max_(waiting_max) {}

  // `operation->entries` are the records of its keys; they stay in the cache as long as it is here.
  // False: too many wait for one of them.
  bool Add(const OperationPtr& operation);
  // Before all that wait.
  void AddFirst(const OperationPtr& operation);

  // The next that gets its keys. They are its own until they are released. Null: there is none now.
  OperationPtr Next();
  // Whether `is` holds for one that waits for this key.
  template <typename Is>
  bool AnyWaits(const CachedRecord* entry, const Is& is) const {
    const auto found = queues_.find(entry);
    return found != queues_.end() &&
           std::ranges::any_of(found->second->waiting, [&](const auto& each) { return is(*each); });
  }
  // The first that waits for this key, which has somebody; null: none.
  const Operation* FirstOf(const CachedRecord* entry) const;
  // Lets it have the key together with whoever has it. REQUIRES: it is FirstOf, and has no other
  // key.
  OperationPtr TakeFirstOf(const CachedRecord* entry);
  void Release(std::span<CachedRecord* const> entries);

  // Those that still wait and whose time is over, in the order in which they came.
  std::vector<OperationPtr> TakeLate(uint64_t now_ms);

  bool empty() const { return queues_.empty(); }

 private:
  struct Queue {
    CachedRecord* entry = nullptr;
    std::list<OperationPtr> waiting;  // most often there are none, which costs nothing here
    bool is_taken = false;
    bool is_listed = false;  // in to_look_
  };

  Queue& Of(CachedRecord* entry);
  void Look(Queue& queue);
  void Place(const OperationPtr& operation, bool first);
  bool IsFirstOfAll(const OperationPtr& operation);

  const size_t waiting_max_;
  uint64_t last_number_ = 0;
  absl::flat_hash_map<const CachedRecord*, std::unique_ptr<Queue>> queues_;
  std::vector<Queue*> to_look_;   // whose first may be able to begin, or that have nobody any more
  uint64_t due_ms_ = UINT64_MAX;  // none of all that wait has to go sooner
};

}  // namespace kindred

#endif  // KINDRED_PRIMARY_KEY_QUEUES_H_
