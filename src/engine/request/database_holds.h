// What waits at this node while the cluster flushes or swaps databases, so that either is one
// moment for all nodes (docs/internals/flushes.md). A hold ends when its coordinator says so, or
// *lapses* when its time is over.
//
// Any thread. It takes no other lock under its own.
#ifndef KINDRED_REQUEST_DATABASE_HOLDS_H_
#define KINDRED_REQUEST_DATABASE_HOLDS_H_

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "base/mutex.h"
#include "message/outbox.h"
#include "store/keys.h"

namespace kindred {

// Of the peer protocol. While a member has an earlier one, nothing is held.
inline constexpr uint8_t kVersionOfHolds = 31;

// In a bit set of stored databases. The internal one has none.
inline uint16_t BitOfDb(uint8_t db) {
  return static_cast<uint16_t>(db < kDatabases ? 1u << db : 0);
}

class DatabaseHolds {
 public:
  // --- for a flush: new commands wait, and so do primaries

  struct Hold {
    uint16_t dbs = 0;
    uint64_t until_ms = 0;
    std::vector<Peer> absent = {};  // they may not hold, so their writes are refused
  };
  // Begins it, or replaces the one of that name.
  void Set(uint64_t name, Hold hold);
  // This node has named and taken nothing later than `clock` before it held these databases.
  void NoteClock(uint16_t dbs, uint64_t clock);
  void End(uint64_t name);

  uint16_t dbs() const { return dbs_.load(); }
  // Whether this node may take a guarded write as a replica. If so, its time counts for LatestOf.
  bool Admit(Peer from, uint8_t db, uint64_t time);
  // No write of the database with a later time was named or taken here. Nothing: it is not held.
  std::optional<uint64_t> LatestOf(uint8_t db) const;

  // --- for a swap: all new commands wait, and those that have begun end

  void BeginDrain(uint64_t until_ms);
  void EndDrain() { drains_until_ms_ = 0; }
  bool drains() const { return drains_until_ms_.load() != 0; }
  void NoteDrained(uint32_t loop);
  size_t drained_loops() const;

  void Lapse(uint64_t now_ms);

 private:
  void UpdateLocked() REQUIRES(mutex_);

  std::atomic<uint16_t> dbs_{0};  // of all holds
  std::atomic<uint64_t> drains_until_ms_{0};
  mutable Mutex mutex_;
  std::map<uint64_t, Hold> holds_ GUARDED_BY(mutex_);
  uint16_t clocked_dbs_ GUARDED_BY(mutex_) = 0;  // held without a break since their clock was noted
  std::array<uint64_t, kDatabases> latest_ GUARDED_BY(mutex_){};
  std::set<uint32_t> drained_loops_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_REQUEST_DATABASE_HOLDS_H_
