// The holds that stand at this node, and how far each loop has drained for them
// (docs/internals/holds.md). hold/holder.h begins and ends them; this table tells what they stop.
//
// A barrier's hold is stored, so that it outlasts a restart:
//
//   meta  holds -> HoldAsk*, as messages
//
// Any thread. Under its lock it takes only the store's.
#ifndef KINDRED_REQUEST_HOLDS_H_
#define KINDRED_REQUEST_HOLDS_H_

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "base/mutex.h"
#include "message/hold_messages.h"
#include "request/cluster_view.h"
#include "request/pause.h"
#include "request/rules.h"
#include "store/keys.h"
#include "store/store.h"

namespace kindred {

// The longest wait for running commands. A barrier aborts then, and a pause reports an error.
inline constexpr uint64_t kDrainMsMax = 5000;

inline constexpr uint16_t kAllDbs = UINT16_MAX;
// In a bit set of stored databases. The internal one has none.
inline uint16_t BitOfDb(uint8_t db) {
  return static_cast<uint16_t>(db < kDatabases ? 1u << db : 0);
}

// What only the node of its client knows of a pause.
struct PauseOrigin {
  uint64_t connection = 0;  // see Request; 0: its client is at another node
  bool stays_here = false;  // it is of this node only
};

class Holds {
 public:
  struct Hold {
    HoldAsk ask;
    PauseOrigin origin = {};
    uint64_t since_ms = 0;
    uint64_t until_ms = 0;  // then it *lapses*
    uint64_t stored = 0;    // the sequence that makes it durable
    uint64_t clock = 0;     // see HoldTell; 0: not read yet
    // It has lapsed, and waits for its outcome since then; 0: not.
    uint64_t lapsed_ms = 0;
    std::vector<Peer> present = {};
    bool has_absent = false;
    std::set<uint32_t> holding_loops = {};
    std::set<uint32_t> drained_loops = {};

    // It ends only when its outcome is known.
    bool IsBarrier() const { return !ask.decision.empty() || ask.scope == HoldScope::kSwap; }
  };

  // Both outlive it. The stored holds have lapsed.
  Holds(Store& store, const Rules& rules, const ClusterView& view);

  // Begins the hold, or renews it. `present` can only shrink. Nothing: the table is full.
  std::optional<Hold> Set(const HoldAsk& ask, uint64_t now_ms, uint64_t until_ms,
                          const ClusterView& view, const PauseOrigin& origin = {});
  // This node has named and taken nothing later than `clock` before the flush's hold.
  void NoteClock(uint64_t name, uint64_t clock);
  void End(uint64_t name);
  // Those that began up to `time`, also if they come later.
  void EndPauses(uint64_t time, bool everywhere);
  // Ends those whose leases are over at `over_ms`, and pauses at `now_ms`. Barriers stay, and are
  // returned. They are *in doubt* after `doubt_ms`.
  std::vector<Hold> Lapse(uint64_t now_ms, uint64_t over_ms, uint64_t doubt_ms);

  std::optional<Hold> Find(uint64_t name) const;
  std::vector<Hold> All() const;
  bool empty() const { return is_empty_.load(); }
  // Grows when a hold comes, goes, or changes what it stops.
  uint64_t changes() const { return changes_.load(); }
  uint64_t unpaused_everywhere() const { return unpaused_everywhere_.load(); }

  // --- what is stopped

  uint16_t flushed_dbs() const { return flushed_dbs_.load(); }
  uint16_t doubted_dbs() const { return doubted_dbs_.load(); }
  // By a client of this node, and by one of another.
  const Pause& pause() const { return pause_; }
  const Pause& relayed_pause() const { return relayed_pause_; }
  bool IsPaused(uint64_t now_ms) const {
    return pause_.IsOn(now_ms) || relayed_pause_.IsOn(now_ms);
  }
  bool HasPaused(uint64_t connection) const;
  // The databases of which this peer may neither read nor write here, as it may not hold.
  uint16_t FencedDbs(Peer peer) const;
  // Whether this node may take a guarded write as a replica. If so, its time counts for LatestOf.
  bool Admit(Peer from, uint8_t db, uint64_t time);
  // No write of the database with a later time was named or taken here. Nothing: it is not held.
  std::optional<uint64_t> LatestOf(uint8_t db) const;

  // --- for each loop

  // What a loop still runs.
  struct Running {
    bool has_commands = false;      // of its clients, apart from scripts that wait for their holds
    bool has_jobs = false;          // of any node
    bool has_other_writes = false;  // that a pause stops: expiry, eviction, swaps, functions
    std::optional<uint64_t> first_script = {};  // the lowest name among those holds
  };
  // Notes for which holds the loop has drained. True: it has to start no command on keys.
  bool Follow(uint32_t loop, const Running& running, uint64_t now_ms);
  // Whether a hold is left for which Follow has said so.
  bool Binds(uint32_t loop) const;
  // No script has a hold with a lower name.
  bool IsFirstScript(uint64_t name) const;

 private:
  void UpdateLocked() REQUIRES(mutex_);
  uint64_t StoreLocked() REQUIRES(mutex_);

  Store& store_;
  const Rules& rules_;
  std::atomic<bool> is_empty_{true};
  std::atomic<uint64_t> changes_{0};
  std::atomic<uint16_t> flushed_dbs_{0};
  std::atomic<uint16_t> doubted_dbs_{0};
  std::atomic<uint64_t> unpaused_everywhere_{0};
  Pause pause_;
  Pause relayed_pause_;

  mutable Mutex mutex_;
  std::map<uint64_t, Hold> holds_ GUARDED_BY(mutex_);  // by name
  uint64_t unpaused_ GUARDED_BY(mutex_) = 0;
  // Held without a break since their clock was noted.
  uint16_t clocked_dbs_ GUARDED_BY(mutex_) = 0;
  std::array<uint64_t, kDatabases> latest_ GUARDED_BY(mutex_){};
};

}  // namespace kindred

#endif  // KINDRED_REQUEST_HOLDS_H_
