// Finds the stored vectors that are near that of one clause: in the graph, or else exactly, in
// memory or in the store. It knows nothing of filters, marks or expiry.
//
// A value of one thread, which its arguments outlive.
#ifndef KINDRED_INDEX_VECTOR_SEARCH_H_
#define KINDRED_INDEX_VECTOR_SEARCH_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "index/index_keys.h"
#include "index/index_view.h"
#include "query/query.h"
#include "schema/deadline.h"
#include "vectors/vector_set.h"

namespace kindred::search {

class VectorSearch {
 public:
  using Visit = absl::FunctionRef<void(const Neighbor&)>;

  VectorSearch(const IndexDefinition& index, const VectorClause& clause, const IndexView& view,
               Deadline& deadline);

  // Nothing: the key has no vector. The vectors in memory may be newer than the snapshot. With
  // `row_value`, the field's value in the key's row, the distance is that of the row's version.
  std::optional<double> DistanceOf(std::string_view key,
                                   std::optional<std::string_view> row_value = {});

  bool has_graph() const;
  // Searches the graph for `count` neighbors, and then for ever more, until `is_enough` likes them.
  // False: an exact search is the better way.
  bool Widen(size_t count, absl::FunctionRef<bool(std::span<const Neighbor>)> is_enough);
  // Visits all within `radius`, which `visit` may lower, and maybe others. A key that is written
  // meanwhile may come twice.
  void ScanExactly(const double& radius, Visit visit);
  // Those within the clause's radius, by the graph if there is one.
  void ForEachInRange(Visit visit);

 private:
  Neighbor Measure(std::string_view stored);

  const VectorOptions& options_;
  const VectorClause& clause_;
  IndexReader& reader_;
  Deadline& deadline_;
  IndexKeys keys_;
  std::shared_ptr<const VectorSet> set_;  // null: not all are in memory
};

}  // namespace kindred::search

#endif  // KINDRED_INDEX_VECTOR_SEARCH_H_
