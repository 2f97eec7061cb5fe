// Checks whether this node stores a *displaced* key: one that new colocation patterns would put in
// another slot (cluster/members_colocation.cc). It waits for writes of such keys that are in
// flight, and then scans the store once. Workers read a page at a time, and clients are served in
// between.
//
// Once the new patterns apply, a second scan removes the tombstones of displaced keys, which would
// never be collected in their old slots. It runs only if the first scan has found some.
//
// Owned by loop 0's Members.
#ifndef KINDRED_CLUSTER_DISPLACED_KEYS_H_
#define KINDRED_CLUSTER_DISPLACED_KEYS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "loop/paced_walk.h"
#include "loop/record_loader.h"
#include "loop/waits.h"
#include "primary/primaries.h"
#include "replica/hints.h"
#include "request/operation.h"
#include "request/settings.h"
#include "state/disk_health.h"
#include "state/flush_watermarks.h"
#include "state/stripes.h"
#include "store/store.h"

namespace kindred {

class DisplacedKeys {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    Store& store;
    Stripes& stripes;
    Primaries& primaries;
    const DiskHealth& disk;
    Hints& hints;
    FlushWatermarks& flushes;
    Pacer& pacer;
    Waits& waits;
    RecordLoader& loader;
  };
  explicit DisplacedKeys(const Deps& deps);

  void OnTick(const Turn& turn);
  // The record key of the first one that it has by this epoch; empty: it has none. Nothing: it is
  // not through yet.
  std::optional<std::string> FoundBy(uint64_t epoch) const;

 private:
  enum class Step : uint8_t { kWritesEnd, kWalks, kSyncs, kIsThrough };

  void Begin(const Turn& turn);
  bool IsDisplaced(std::string_view record_key, const Turn& turn) const;
  std::string FindInWork(const Turn& turn);
  void Look(const Entry& entry, const Turn& turn);
  void Free(const std::string& key, const Turn& turn);
  void End(std::string found);
  void OnScanned(const Page& page, const Turn& turn);

  const Deps deps_;
  PacedWalk pages_;
  uint64_t epoch_ = 0;  // by which it looks; 0: nothing changes
  Step step_ = Step::kWritesEnd;
  uint64_t writes_end_ms_ = 0;
  std::string found_;
  bool has_walked_ = false;  // while the old patterns held,
  bool has_dead_ = false;    // and has met something that is to go
  std::string from_;         // where the next page begins
  uint64_t after_ = 0;       // a sequence: what it sees, or what has to be durable
};

}  // namespace kindred

#endif  // KINDRED_CLUSTER_DISPLACED_KEYS_H_
