// Deletes the pages of one tree, if it is dead. It confirms the tree's owner with a majority
// (`_reap`). If no version refers to the tree, its pages are deleted by ordinary writes, one step
// after the other. A staged tree is left alone (request/staged_trees.h).
//
// A RENAME may hand the tree over at any time (value/pages.h). So the owner's answer counts only if
// the owner page is afterwards still as it was before, or is still absent.
//
// If the tree lives and has detached pages (tree/detached.h), each `_reap` deletes some of them.
//
// Owned by the Reaper.
#ifndef KINDRED_MAINTENANCE_TREE_REAPER_H_
#define KINDRED_MAINTENANCE_TREE_REAPER_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "loop/waits.h"
#include "routing/router.h"
#include "state/flush_watermarks.h"
#include "state/info_counters.h"
#include "state/stripes.h"
#include "store/store.h"

namespace kindred {

class TreeReaper {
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
  enum class Report : uint8_t {
    kProgress,  // some pages are deleted, and it goes on
    kGone,
    kLives,
    kUndecided,  // it is staged, or a step has failed
  };
  // It may destroy the TreeReaper, unless that goes on.
  using OnReport = std::function<void(Report report, const Turn& turn)>;

  // `prefix`: see TreePrefixOf.
  TreeReaper(const Deps& deps, std::string prefix, uint32_t step_pages, OnReport on_report);
  TreeReaper(const TreeReaper&) = delete;

  // It reports only in later turns.
  void ReadPages(const Turn& turn);

  // How long it has been deleting detached pages.
  uint64_t PruningMs(uint64_t now_ms) const { return now_ms - pruning_since_ms_.value_or(now_ms); }

 private:
  // No bytes: the tree has none.
  using OnOwnerPage = std::function<void(std::string_view bytes, const Turn& turn)>;

  bool IsLivePage(const Entry& entry) const;
  void OnPage(Page&& entries, const Turn& turn);
  void AskAnchor(const Turn& turn);
  void FindOwner(const Turn& turn);
  void ReadOwnerPage(OnOwnerPage then, const Turn& turn);
  void AskOwner(const Turn& turn);
  std::string OwnWordOnTree(const Commands& reap) const;
  void OnToldOfTree(std::string_view reply, const Turn& turn);
  void OnOwnerPageAgain(std::string_view bytes, const Turn& turn);
  void DeletePages(const Turn& turn);
  void GoOn(const Turn& turn);
  void End(Report report, const Turn& turn);

  const Deps deps_;
  const std::string prefix_;
  const uint32_t step_pages_;
  OnReport on_report_;
  std::string next_;                // where the next step begins; empty: this is the last
  std::vector<std::string> pages_;  // record keys of this step
  std::string owner_page_;          // its bytes before the owner was asked
  bool is_dead_ = false;
  std::optional<uint64_t> pruning_since_ms_;
};

}  // namespace kindred

#endif  // KINDRED_MAINTENANCE_TREE_REAPER_H_
