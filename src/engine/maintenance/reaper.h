// Deletes the pages of collections that are gone. DEL, an overwrite, expiry and eviction change
// only the owner's value, so they cost the same for any size.
//
// At the primary of a slot it walks from the pages to their owners. It has the owner confirmed by a
// majority (`_reap`). If no version names the tree, it deletes the pages by ordinary writes. It
// looks at a slot when a tree of it has been replaced, and at all of them now and then and when the
// cluster has changed, for what a restart or a change of primary has made it miss.
// It leaves a tree alone while that is being staged (request/staged_trees.h).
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
  struct Parts {
    const Settings& settings;
    Store& store;
    Stripes& stripes;
    const FlushWatermarks& flushes;
    InfoCounters& counters;
    Waits& waits;
    Router& router;
  };
  explicit Reaper(const Parts& parts);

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

  const Parts parts_;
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
