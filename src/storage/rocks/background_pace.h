#ifndef KINDRED_ROCKS_BACKGROUND_PACE_H_
#define KINDRED_ROCKS_BACKGROUND_PACE_H_

// Keeps RocksDB's background work from holding the cores for long. A flush or a compaction needs a
// core for some tenths of a second, and in a cluster whose nodes all take every write it does so on
// all nodes at nearly the same time; a request that passes through three threads waits for a core
// each time. So background work rests after each tenth of a millisecond, eight times as long,
// unless it has fallen behind what is written.
//
// Three nodes on two cores, 12,000 SET/s, a flush in the middle: the p99 is 7 to 9 ms, and 41 to 44
// without rests. Other ways do less: a lower priority (18 to 68 ms), RocksDB's rate limiter with
// smaller memtables (7 to 65 ms). The kernel's SCHED_IDLE does as much, but whatever else runs on
// the machine could then starve a flush.
//
// RocksDB offers no place to rest in but its filter of keys, so that is what this is: a filter that
// keeps every key. The log's recovery at the start does not pass through it.
//
// Threads: any. `Watch(nullptr)` comes before the database is closed.

#include <rocksdb/compaction_filter.h>
#include <rocksdb/db.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>

namespace kindred {

class BackgroundPace : public rocksdb::CompactionFilterFactory {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  static constexpr auto kWork = std::chrono::microseconds(100);
  static constexpr auto kRest = std::chrono::microseconds(800);
  // Of what is to be compacted, by RocksDB's estimate: about eight files of flushed memtables. Each
  // look-up goes through all of them.
  static constexpr uint64_t kPendingMemtablesMax = 8;

  explicit BackgroundPace(uint64_t memtable_bytes) { set_memtable_bytes(memtable_bytes); }
  void set_memtable_bytes(uint64_t bytes) { pending_bytes_max_ = kPendingMemtablesMax * bytes; }

  // Whose background work rests from now on: it tells whether that has fallen behind. Nobody's for
  // nullptr, so that what is left is soon done.
  void Watch(rocksdb::DB* db) { db_.store(db, std::memory_order_release); }

  // From 0 to 1, as dead bytes pile up. It speeds up the reclaimer's compactions, and RocksDB's own
  // while the reclaimer `waits` for one. At 1 nothing rests.
  void set_urgency(double urgency, bool waits = false) {
    urgency_ = urgency;
    is_awaited_ = waits;
  }
  // Between two rests. The share of a core grows evenly with the urgency, so that it settles at
  // what is needed. Shorter rests would do little at first and then all at once.
  static std::chrono::duration<double> WorkAt(double urgency);
  // While writers are slowed down there are no rests.
  void set_throttled(bool is_throttled) { is_throttled_ = is_throttled; }
  bool is_throttled() const { return is_throttled_; }
  // Whether so much is to be compacted that writes will be slowed down before long, or they are.
  // Waiting memtables are left to set_throttled, which goes by each column: a full log has several
  // columns flushed at once, although none is behind.
  bool IsBehind() const;
  void Rest();

  void NoteCommitted(uint64_t bytes) { committed_.fetch_add(bytes, std::memory_order_relaxed); }
  uint64_t committed() const { return committed_.load(std::memory_order_relaxed); }

  // How often background work has rested.
  uint64_t rests() const { return rests_.load(std::memory_order_relaxed); }

  bool ShouldFilterTableFileCreation(rocksdb::TableFileCreationReason reason) const override;
  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(
      const rocksdb::CompactionFilter::Context& context) override;
  const char* Name() const override { return "kindred.BackgroundPace"; }

 private:
  friend class PacedJob;

  std::atomic<uint64_t> pending_bytes_max_;
  std::atomic<rocksdb::DB*> db_{nullptr};
  std::atomic<double> urgency_{0};
  std::atomic<bool> is_awaited_{false};
  std::atomic<bool> is_throttled_{false};
  std::atomic<uint64_t> rests_{0};
  std::atomic<uint64_t> committed_{0};
};

}  // namespace kindred

#endif  // KINDRED_ROCKS_BACKGROUND_PACE_H_
