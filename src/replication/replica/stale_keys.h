// The keys of a stripe whose entries in the search indexes may be out of date. The batch that
// changes such a key also stores its *mark*, and the indexer clears that
// (docs/internals/search.md).
//
// The indexer works in numbered *steps*. Invariant: the indexes have all that a marked key has
// shown before its step `since` began. So a query ignores marks that are younger than itself.
//
// Part of a stripe; guarded by its lock.
#ifndef KINDRED_REPLICA_STALE_KEYS_H_
#define KINDRED_REPLICA_STALE_KEYS_H_

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/node_hash_map.h"
#include "absl/functional/function_ref.h"
#include "store/batch.h"

namespace kindred {

// What the stripes of a node share with its indexer. Any thread.
struct IndexBacklog {
  std::atomic<uint64_t> last_mark = 0;
  std::atomic<uint64_t> step = 0;
  std::atomic<size_t> marked = 0;
  std::atomic<size_t> queued = 0;  // of those, the ones that wait for a step
  // The indexer's back-pressure: on clients, on repairs and cleanups, and on the end of a join.
  std::atomic<bool> holds_writers = false;
  std::atomic<bool> holds_background = false;
  std::atomic<bool> holds_filling = false;
  // While the node catches up: on the end of that, and on the repairs that its peers push.
  std::atomic<bool> holds_return = true;
  std::atomic<bool> holds_pushes = false;
};

// The key prefixes of all indexes. A plain value.
class IndexedPrefixes {
 public:
  void Add(uint8_t db, std::string_view prefix);
  bool empty() const { return sorted_.empty(); }
  bool Cover(std::string_view record_key) const;

 private:
  bool CoverName(std::string_view db_and_key) const;

  // Each begins with its database. Invariant: none is a prefix of another.
  std::vector<std::string> sorted_;
};

class StaleKeys {
 public:
  // Before any other call. `backlog` outlives it.
  void set_backlog(IndexBacklog* backlog) { backlog_ = backlog; }
  // Null: there is no index.
  void set_prefixes(std::shared_ptr<const IndexedPrefixes> prefixes) {
    prefixes_ = std::move(prefixes);
  }
  bool IsIndexed(std::string_view key) const {
    return prefixes_ != nullptr && prefixes_->Cover(key);
  }

  void Add(std::string_view key, Batch* batch);
  // From an entry of the store.
  void Restore(std::string_view stored_key, std::string_view key);
  bool Has(const std::string& key) const { return marks_.contains(key); }
  // Those whose `since` is at most `step`, in no order.
  void ForEachUpTo(uint64_t step, absl::FunctionRef<void(const std::string& key)> visit) const;

  // Appends the keys that have waited longest. Each has to come back by Requeue or OnIndexed.
  void Take(size_t count_max, std::vector<std::string>* keys);
  bool Requeue(const std::string& key);  // false: it is queued, or not marked any more
  size_t queued() const { return queue_.size(); }
  // What `step` has read of the key is durably indexed. Its mark goes unless it is queued again.
  void OnIndexed(const std::string& key, uint64_t step, Batch* batch);

  // How often the store has lost a primary's own copy of an indexed key, which never showed.
  uint64_t withdrawals() const { return withdrawals_; }
  void NoteWithdrawal() { ++withdrawals_; }

 private:
  struct Mark {
    uint64_t number = 0;  // in the store
    uint64_t since = 0;
    bool is_queued = false;
  };
  using Marks = absl::node_hash_map<std::string, Mark>;

  bool Enqueue(Marks::value_type& mark);

  std::shared_ptr<const IndexedPrefixes> prefixes_;
  IndexBacklog* backlog_ = nullptr;
  Marks marks_;
  std::deque<Marks::value_type*> queue_;
  uint64_t withdrawals_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_REPLICA_STALE_KEYS_H_
