// The hints that this node stores as a fallback node of a sloppy quorum: records of unguarded
// writes that could not reach a majority of their replicas. They are separate from its own records,
// so that they never pass for a replica's answer. A hint stays in memory and on disk until its
// target has it durably (maintenance/hint_keeper.h).
//
//   column hints := [node id, 40 bytes][record key] -> format:u8 flags:u8 since:u64 record
//   flags        := bit 0: no replica had it, either
//
// The store is bounded. A hint that does not fit is refused, and does not count towards W. An old
// hint is dropped only if a replica also got the write, which can then repair the others.
//
// Any thread; it has its own lock.
#ifndef KINDRED_REPLICA_HINTS_H_
#define KINDRED_REPLICA_HINTS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "base/mutex.h"
#include "causal/record.h"
#include "store/store.h"

namespace kindred {

class Hints {
 public:
  struct Limits {
    uint64_t bytes_max = 0;
    uint64_t window_ms = 0;
  };
  struct Due {
    std::string key;
    Record record;
    uint64_t number = 0;  // it changes with the record
    size_t bytes = 0;
  };
  struct Told {
    Record record;       // empty: there is none
    uint64_t after = 0;  // sequence
  };
  // Statistics of one target's hints.
  struct Figures {
    std::string target;
    uint64_t hints = 0;
    uint64_t bytes = 0;
    uint64_t since_ms = 0;  // when the first of them came, by the cluster's time
  };

  // Loads the stored hints. `store` outlives it.
  Hints(Store& store, const Limits& limits);

  // Whether an entry of the column `hints` decodes.
  static bool IsValidEntry(std::string_view key, std::string_view value);
  // Its record key and its record. REQUIRES: it does
  static std::pair<std::string, Record> DecodeEntry(const Entry& entry);

  // Merges a record into the key's hints for these targets. Returns the sequence that makes them
  // durable; nothing: it is rejected. `epoch`: the one in which this node is a fallback.
  std::optional<uint64_t> Keep(std::span<const std::string> targets, const std::string& key,
                               const Record& record, bool is_only_copy, uint64_t time_ms,
                               uint64_t epoch = 0);
  // Moves a hint to other targets, regardless of the size limit.
  void Readdress(const std::string& target, const std::string& key,
                 std::span<const std::string> targets);
  // The key's hints for all targets, merged.
  Told Of(std::string_view key) const;
  bool Has(std::string_view key) const { return !IsEmpty() && !Of(key).record.empty(); }
  // The first key with a hint that satisfies `is_it`.
  std::optional<std::string> FindKey(const std::function<bool(std::string_view)>& is_it) const;
  bool IsEmpty() const { return count_.load(std::memory_order_acquire) == 0; }

  // Rejects hints older than `time` from now on. This node is about to report that it has no hint
  // for a key, and a hint in flight must not make that false.
  void RefuseBefore(uint64_t time);
  // The same for hints from a loop that still uses an earlier epoch.
  void RefuseBeforeEpoch(uint64_t epoch);
  // Of the last change: when that is durable no crash brings back what has been dropped.
  uint64_t sequence() const { return sequence_.load(std::memory_order_acquire); }

  // --- delivery

  std::vector<std::string> Targets() const;
  // The target's first hint after this key.
  std::optional<Due> Next(std::string_view target, std::string_view after) const;
  // Removes a delivered hint, unless it has changed since.
  void Drop(std::string_view target, std::string_view key, uint64_t number);
  // Drops expired hints.
  void GiveUpLate(uint64_t time_ms);
  // Deletes the database's versions up to `time`.
  void Flush(uint8_t db, uint64_t time);

  std::vector<Figures> figures() const;
  uint64_t given_up() const { return given_up_.load(std::memory_order_relaxed); }
  uint64_t refused() const { return refused_.load(std::memory_order_relaxed); }

 private:
  struct Kept {
    Record record;
    uint64_t since_ms = 0;
    bool is_only_copy = false;
    uint64_t number = 0;
    size_t bytes = 0;
  };
  using ByKey = absl::btree_map<std::string, Kept, std::less<>>;
  struct Target {
    ByKey hints;
    uint64_t bytes = 0;
    uint64_t since_ms = 0;
  };
  using ByTarget = std::map<std::string, Target, std::less<>>;

  static bool Decode(std::string_view key, std::string_view value, Kept* kept);
  void Load() REQUIRES(mutex_);
  void Put(const std::string& target, const std::string& key, Kept kept) REQUIRES(mutex_);
  ByKey::iterator Remove(ByTarget::iterator target, ByKey::iterator hint, Batch* batch)
      REQUIRES(mutex_);
  void Commit(Batch batch) REQUIRES(mutex_);
  void Add(const std::string& target, const std::string& key, Kept next, Batch* batch)
      REQUIRES(mutex_);

  Store& store_;
  const Limits limits_;
  std::atomic<uint64_t> count_{0};
  std::atomic<uint64_t> sequence_{0};
  std::atomic<uint64_t> given_up_{0};
  std::atomic<uint64_t> refused_{0};
  mutable Mutex mutex_;
  ByTarget by_target_ GUARDED_BY(mutex_);  // no target without hints
  uint64_t bytes_ GUARDED_BY(mutex_) = 0;
  uint64_t last_number_ GUARDED_BY(mutex_) = 0;
  uint64_t refused_before_ GUARDED_BY(mutex_) = 0;
  uint64_t epoch_ GUARDED_BY(mutex_) = 0;
};

}  // namespace kindred

#endif  // KINDRED_REPLICA_HINTS_H_
