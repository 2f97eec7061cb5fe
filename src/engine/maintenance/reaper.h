// Garbage collection of the pages of deleted collections. DEL, an overwrite, expiry and eviction
// change only the owner's value, so they cost the same for any size.
//
// The primary of a slot scans its pages, and confirms each owner with a majority (`_reap`). If no
// version refers to the tree, its pages are deleted by ordinary writes. A slot is scanned when one
// of its trees has been replaced. All slots are scanned periodically and after a change of the
// cluster, since a restart or failover loses that trigger. Staged trees are skipped
// (request/staged_trees.h).
//
// If the tree lives and has detached pages (tree/detached.h), each `_reap` deletes some of them.
//
// Owned by loop 0.
#ifndef KINDRED_MAINTENANCE_REAPER_H_
#define KINDRED_MAINTENANCE_REAPER_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "loop/paced_walk.h"
#include "routing/router.h"
#include "state/flush_watermarks.h"
#include "state/info_counters.h"
#include "state/stripes.h"
#include "store/store.h"

namespace kindred {

class Reaper {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    Store& store;
    Stripes& stripes;
    const FlushWatermarks& flushes;
    InfoCounters& counters;
    Waits& waits;
    Router& router;
  };
  explicit Reaper(const Deps& deps);

  void OnTick(const Turn& turn);

 private:
  void TakeSlots(const Turn& turn);
  void OnProbed(const Page& entries);
  bool IsLivePage(const Entry& entry) const;
  std::string OwnWordOnTree(const Commands& reap);
  void OnToldOfTree(std::string_view reply, const Turn& turn);
  void OnPage(const Page& entries, const Turn& turn);
  void AskAnchor(const Turn& turn);
  void AskOwner(const Turn& turn);
  void DeletePages(const Turn& turn);
  void GoOnBehind(std::string record_key);
  void TryLater(const Turn& turn);

  const Deps deps_;
  PacedWalk walk_;
  std::set<uint16_t> wanted_;
  uint32_t next_of_all_ = UINT32_MAX;  // slot of the pass over all; beyond the last: none runs
  uint64_t pass_at_ms_ = UINT64_MAX, take_at_ms_ = 0;
  uint64_t view_version_ = UINT64_MAX;  // when the slots were last taken

  std::optional<uint16_t> slot_;    // that is being looked at,
  std::string from_;                // from here on
  std::vector<std::string> pages_;  // record keys of one tree; not empty: an answer is awaited
  std::string dead_tree_;           // how the record keys of the last dead tree begin
};

}  // namespace kindred

#endif  // KINDRED_MAINTENANCE_REAPER_H_
