// Keeps this node's indexes up to date (docs/internals/search.md). It works in steps, each on a
// worker, and begins the next when the batch of the last is durable. A step does one of these:
//
//   - it follows a change of the definitions, and deletes the data of dropped indexes;
//   - it indexes marked keys (replica/stale_keys.h);
//   - it goes on with a build, or loads vectors, at the pace of all background work.
//
// Owned by loop 0.
#ifndef KINDRED_INDEXING_INDEXER_H_
#define KINDRED_INDEXING_INDEXER_H_

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "indexing/back_pressure.h"
#include "indexing/index_step.h"
#include "indexing/indexes.h"
#include "loop/waits.h"
#include "repair/pacer.h"
#include "state/cluster_state.h"
#include "state/disk_health.h"

namespace kindred {

class Indexer {
 public:
  // All of them outlive it.
  struct Deps {
    const Rules& rules;
    Store& store;
    Stripes& stripes;
    const ClusterState& cluster;
    const DiskHealth& disk;
    const NodePages::Deps& pages;
    Pacer& pacer;
    Indexes& indexes;
    Waits& waits;
  };

  explicit Indexer(const Deps& deps);

  void OnTick(const Turn& turn);
  BackPressure& back_pressure() { return back_pressure_; }

 private:
  using Keys = std::vector<IndexStep::Key>;

  void GoOn(const Turn& turn);
  void FollowDefinitions(const Turn& turn);

  void IndexMarked(const Turn& turn);
  Keys TakeMarked();
  void ClearMarks(const Keys& keys, uint64_t now_ms);
  void CountRows(int64_t added, uint64_t now_ms);
  void CountRound();
  void RequeuePostponed(uint64_t now_ms);

  bool BeginBackground(const Turn& turn);  // false: there is nothing to do now
  void Build(const DbIndex& index, const Turn& turn);
  void MarkUnfinished(const Keys& keys);
  void SaveGraph(const DbIndex& index, const Turn& turn);
  void LoadVectors(const DbIndex& index, const Turn& turn);
  void Rest(const Turn& turn);

  std::shared_ptr<IndexStep> NewStep(Keys keys, const Turn& turn) const;
  void Begin(std::function<void()> task, Waits::Then then, const Turn& turn);
  void CommitBuilds(Batch batch, const Turn& turn);
  void End(const Turn& turn);
  size_t FittedKeys(size_t before, size_t keys, size_t changes, const Turn& turn) const;

  const Deps deps_;
  IndexBacklog& backlog_;
  BackPressure back_pressure_;
  std::shared_ptr<const Indexes::Snapshot> snapshot_;  // that it follows; null: none yet
  std::vector<DbIndex> indexes_;                       // of that
  IndexBuilds builds_;                                 // has all of these
  bool is_built_ = false;                              // all of them are, durably
  bool is_loaded_ = false;                             // their vectors, while the node catches up

  bool is_busy_ = false;
  bool was_background_ = false;  // the last step
  bool was_idle_ = false;        // it has cleared no mark
  uint64_t begun_ms_ = 0;        // of the last step
  uint64_t marked_at_ms_ = 0;    // by then marks are indexed, however few they are
  uint64_t background_at_ms_ = 0;
  // By how many rows the indexes have shrunk since space was freed, and the most that was.
  int64_t lost_rows_ = 0, lost_rows_peak_ = 0;
  uint64_t shrunk_ms_ = 0;  // when it reached that
  size_t step_keys_;
  std::map<uint64_t, size_t> build_keys_;  // the same for the build of each index
  uint32_t next_stripe_ = 0;
  size_t next_index_ = 0;
  uint64_t rounds_ = 0;             // see BackPressure::Progress; counted while the node catches up
  std::vector<size_t> round_keys_;  // by stripe: what the current round has still to take
  std::deque<std::pair<uint64_t, IndexStep::Key>> postponed_;  // they lack pages; until when
};

}  // namespace kindred

#endif  // KINDRED_INDEXING_INDEXER_H_
