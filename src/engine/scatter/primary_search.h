// A primary's part of one search (docs/internals/search.md):
//
//   1. Its vnodes are checked with a majority (scatter/vnode_checks.h).
//   2. It collects the keys for which the index may be out of date. Marked ones it reads from its
//      own records, which are now known to be current. Those of undecided groups, and those whose
//      pages it lacks, it reads as GET would.
//   3. It evaluates the query on a later snapshot of the index, and tests these keys directly.
//   4. It answers if it has held the vnodes all the time.
//
// Kept alive by what it waits for. Of one loop, which leaves it alone while a worker has it, except
// for the atomic members.
#ifndef KINDRED_SCATTER_PRIMARY_SEARCH_H_
#define KINDRED_SCATTER_PRIMARY_SEARCH_H_

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "indexing/indexes.h"
#include "results/search.h"
#include "scatter/search_workers.h"
#include "scatter/vnode_checks.h"

namespace kindred {

class PrimarySearch : public std::enable_shared_from_this<PrimarySearch> {
 public:
  // All of them outlive it.
  struct Deps {
    const SearchDeps& node;
    VnodeChecks& checks;
    SearchWorkers& workers;
  };
  // `after`: the sequence that the answer waits for.
  using Then = std::function<void(SearchTell&& tell, uint64_t after, const Turn&)>;

  // `search`: the parsed arguments, or null.
  PrimarySearch(const Deps& deps, SearchAsk ask, std::shared_ptr<const search::Search> search,
                Then then);

  // It may end at once.
  void Begin(const Turn& turn);
  void OnTick(const Turn& turn);
  // Nobody waits for it any more.
  void Cancel() { is_late_ = true; }

 private:
  bool HasIndex();
  void Evaluate(const Turn& turn);
  void OnEvaluated(const Turn& turn);
  void Fetch(const Turn& turn);
  void End(SearchTell::What what, std::string bytes, const Turn& turn);

  // --- on a worker
  void Run(SearchWorkers::Seat& seat);
  bool IsWanted(std::string_view record_key) const;
  void CollectUndecided();
  bool ReadMarked();  // false: there are too many
  void Answer(SearchWorkers::Seat& seat);

  const SearchDeps& node_;
  VnodeChecks& checks_;
  SearchWorkers& workers_;
  const SearchAsk ask_;
  std::shared_ptr<const search::Search> search_;
  const Then then_;

  std::shared_ptr<const Indexes::Snapshot> indexes_;
  search::Catalog::Definition index_;
  double fraction_built_ = 0;
  std::shared_ptr<const ClusterView> view_;
  std::vector<bool> vnodes_;  // empty: all
  uint64_t tenure_ = 0;
  uint64_t checked_ms_ = 0;
  uint64_t time_ms_ = 0;  // by which keys expire

  std::optional<uint64_t> step_;  // of the indexer; later marks do not matter
  size_t marked_max_ = 0;
  bool has_marked_ = false;
  std::set<std::string> to_fetch_;
  std::vector<search::KeyedDocument> direct_;
  std::vector<std::string> fetched_;  // replies, by to_fetch_
  std::optional<absl::StatusOr<std::string>> answer_;

  // Of the loop, as of its last tick.
  uint64_t tick_ms_ = 0;
  uint64_t answering_ms_ = 0;
  bool was_answering_ = false;

  std::atomic<bool> is_answering_ = false;
  std::atomic<bool> is_late_ = false;
};

}  // namespace kindred

#endif  // KINDRED_SCATTER_PRIMARY_SEARCH_H_
