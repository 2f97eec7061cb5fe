// Active expiry: scans the `expiry` column up to the present, a bounded number of entries at a
// time, and turns expired versions into tombstones with the same dot. Each replica does so
// independently. Nothing is sent, because an expired version and its tombstone compare as equal.
//
// `expired` notifications need more: replicas may disagree on the primary, and one that has missed
// a write would report a live key. While they are enabled, the primary deletes the key by a guarded
// write (_expire). The write that replaces the expired value, this one or a client's, emits the
// event. The other replicas leave the key alone, and ask the primary if it is still there after a
// while. Without a majority the event is delayed. A key with a live sibling is not deleted: each
// replica expires the version after the primary has emitted the event.
//
// RocksDB skips deleted entries one by one, so each pass resumes where the last one ended. It goes
// back some seconds for entries that arrived late. A full pass, once a minute and after a pause,
// finds the rest. Many adjacent entries are deleted as one range (replica/expiry_column.h).
//
// A hash with expired fields, and a key whose siblings are to be merged, have an entry too. The
// primary then writes the key by `_trim`. If that leaves expired fields, it goes on beside the
// passes until all are gone.
//
// If expiry is late all the same, writers are slowed down (maintenance/garbage_throttle.h).
//
// While an import suspends expiry, passes end with the entries of merges.
//
// The sweeper also collects the decisions of transactions (state/decisions.h). They expire when the
// members report that no share needs them, and not by the clock.
//
// Owned by loop 0's Node.
#ifndef KINDRED_MAINTENANCE_SWEEPER_H_
#define KINDRED_MAINTENANCE_SWEEPER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "channels/channel_directory.h"
#include "loop/paced_walk.h"
#include "loop/record_loader.h"
#include "loop/waits.h"
#include "maintenance/garbage_throttle.h"
#include "request/operation.h"
#include "request/settings.h"
#include "routing/router.h"
#include "state/cluster_state.h"
#include "state/decisions.h"
#include "state/disk_health.h"
#include "state/event_feed.h"
#include "state/eviction.h"
#include "state/info_counters.h"
#include "state/stripes.h"
#include "store/store.h"

namespace kindred {

class Sweeper {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    Store& store;
    Stripes& stripes;
    ClusterState& cluster;
    const DiskHealth& disk;
    Decisions& decisions;
    Eviction& eviction;
    ChannelDirectory& channels;
    EventFeed& events;
    InfoCounters& counters;
    Waits& waits;
    RecordLoader& loader;
    Router& router;
    GarbageThrottle& throttle;
  };
  explicit Sweeper(const Deps& deps);

  void OnTick(const Turn& turn);
  // It has no command in flight.
  bool idle() const { return open_ == 0 && trimming_.empty(); }

 private:
  // Where an expiry entry comes from.
  struct Source {
    std::optional<uint64_t> as_of = {};  // its value is the record as it was at this sequence
    bool is_told = false;  // the primary has said that there is nothing to write or to tell of it
    bool deletes_ranges = false;
  };
  enum class Burial : uint8_t {
    kDone,        // or put off
    kEntryLeft,   // the key is buried, and the caller deletes its expiry entry
    kNeedsWrite,  // by the primary
  };

  bool Pauses(const Turn& turn) const;
  void BeginExpired(const Turn& turn);
  void BeginDecisions(const Turn& turn);
  bool IsAwaited(const Record& decision, uint64_t until_ms, const Turn& turn) const;
  bool TakeHasMergesDue();
  void LookForMerges(const Turn& turn);
  void AskForTrim(const std::string& record_key, uint64_t due_ms, const Turn& turn);
  void OnTrimmed(const std::string& record_key, uint64_t fields, const Turn& turn);
  void NextPage(const Turn& turn);
  void OnOneDone(const Turn& turn);
  void EndPass(const Turn& turn);
  void NoteRemoved(uint64_t due_ms, const Turn& turn);
  bool ExpiresByWrite(std::string_view record_key, const Turn& turn);
  void SweepPage(std::span<const Entry> entries, const Turn& turn);
  void DeleteEntries(std::span<const Entry> run);
  Burial Sweep(const Entry& expired, const Source& source, const Turn& turn);
  Burial BuryHere(const Entry& expired, const Source& source, const Turn& turn);
  // A large record that has simply expired. False: it has to be loaded. REQUIRES: the stripe's lock
  bool BuryUnloaded(Stripe& stripe, const Entry& expired, uint64_t as_of, const Turn& turn);
  void AskPrimary(const std::string& expiry_key, const Turn& turn);
  void TellExpired(std::string_view record_key, uint64_t version, const Turn& turn);
  void CheckDoubted(const Turn& turn);
  void OnScanned(const Page& entries, const Turn& turn);

  const Deps deps_;
  PacedWalk pages_;
  bool scanning_ = false;
  bool are_cached_ = false;  // nearly all keys of the last page: the next is read without records
  uint64_t page_sequence_ = 0;     // is durable when the page is read
  std::string from_;               // where the next page begins
  uint64_t until_ms_ = 0;          // what ends by then is buried in this pass
  uint64_t pass_ms_ = 0;           // the cluster's time when the last pass began
  uint64_t earlier_pass_ms_ = 0;   // and the one before it
  uint64_t next_ms_ = 0;           // when the next one begins,
  uint64_t from_start_ms_ = 0;     // and from when on that is one from the start
  uint64_t pass_sequence_ = 0;     // the last batch before the pass began
  uint64_t decisions_ms_ = 0;      // when it is the decisions' turn
  std::vector<Peer> absent_;       // the members that were down at their last turn,
  uint64_t decided_ms_ = 0;        // and how far that has got
  uint64_t alone_ms_ = 0;          // when this node last was alone; 0: never
  uint64_t began_ms_ = 0;          // when this pass began
  uint64_t left_ms_ = UINT64_MAX;  // the earliest expiry that it has left for the next one
  bool lacks_majority_ = false;    // for some of these
  size_t cached_ = 0;              // keys of this page
  size_t open_ = 0;                // commands in flight
  bool awaits_page_ = false;       // the pass goes on when enough of them have ended
  bool is_at_end_ = false;         // it has no further page

  std::vector<std::pair<std::string, uint64_t>> to_trim_;  // record keys, and when they were due
  std::map<std::string, uint64_t> trimming_;  // record keys that need many trims, and since when
};

}  // namespace kindred

#endif  // KINDRED_MAINTENANCE_SWEEPER_H_
