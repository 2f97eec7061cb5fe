// Looks whether this node has a *displaced* key: one that gets another slot as it is changed which
// keys share one (cluster/members_colocation.cc). It waits until writes of such keys have ended
// that had begun, then walks once over all that is stored. Workers read it page by page, and
// between two pages clients have the disk and the loop.
//
// When the new patterns hold, what is left of deleted keys at their old places goes: nobody would
// look after it there. It takes another walk, and only where the first one has met some.
//
// Part of loop 0's Members.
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
  struct Parts {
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
  explicit DisplacedKeys(const Parts& parts);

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

  const Parts parts_;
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
