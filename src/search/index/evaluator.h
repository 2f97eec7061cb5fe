// Finds the matches of a query on one node, among the marked documents and in the index. It is at
// one document at a time, and reads that one's row only if somebody needs it. It may Fail.
//
// A value on the stack of one thread, which its arguments outlive.
#ifndef KINDRED_INDEX_EVALUATOR_H_
#define KINDRED_INDEX_EVALUATOR_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "index/candidates.h"
#include "index/vector_search.h"
#include "query/matcher.h"
#include "schema/analyzer.h"

namespace kindred::search {

class Evaluator {
 public:
  using Visit = absl::FunctionRef<void()>;

  Evaluator(const IndexDefinition& index, const Query& query, const IndexView& view);

  // Without this, all scores are 0.
  void PrepareScores();
  const std::optional<WordStatistics>& statistics() const { return statistics_; }
  // Each once, in no order; for KNN, the k nearest. `reads_rows` tells that `visit` calls row().
  void ForEachMatch(bool reads_rows, Visit visit);
  // The documents that could not be indexed.
  void ForEachFailure(Visit visit);
  // Regardless of the query.
  uint64_t CountDocuments();

  // Of the document that is being visited.
  std::string_view key() const { return key_; }
  IndexRow& row();
  // It seldom needs the row if the field HasColumn.
  std::optional<std::string_view> ValueOf(size_t field);
  double Score();
  std::optional<double> YieldedDistance(size_t clause);  // see Matcher

  Deadline& deadline() { return deadline_; }

 private:
  class NearestKeys;

  void MoveTo(std::string_view key, const Analysis* marked = nullptr);
  // False: the index does not answer for the key, or the document cannot be seen.
  bool MoveToIndexed(std::string_view key, const Lifetime& posted, std::string_view row_bytes = {});
  bool IsVisible(const Lifetime& lifetime) const {
    return lifetime.IsVisible(view_.time_min, view_.now_ms);
  }
  std::optional<double> Test(const Condition& condition,
                             const WordStatistics* statistics = nullptr) {
    return Test(row(), condition, statistics);
  }
  std::optional<double> Test(IndexRow& tested, const Condition& condition,
                             const WordStatistics* statistics = nullptr);
  std::optional<double> DistanceTo(size_t clause);
  double FinalScore(double sum);
  bool PassesUndecided();
  bool PassesFilter() { return row().error().empty() && Test(query_.filter).has_value(); }

  // The visible ones, also if they have an error.
  void ForEachMarked(Visit visit);
  // The visible ones without an error.
  void ForEachRow(Visit visit);
  void ForEachInRange(size_t clause, Visit visit);
  void ForEachIndexedMatch(bool reads_rows, Visit visit);
  void ForEachInList(uint16_t list, Visit visit);
  void FindNearestIndexed(NearestKeys& nearest);
  double CountDocumentsWith(const Condition& word);

  const IndexDefinition& index_;
  const Query& query_;
  const IndexView& view_;
  Deadline deadline_;
  IndexKeys keys_;
  PostingReader postings_;
  std::vector<VectorSearch> vectors_;                       // by clause
  absl::flat_hash_map<std::string_view, Analysis> marked_;  // no row: no document
  std::optional<WordStatistics> statistics_;
  Candidates candidates_;
  NumberSet marked_numbers_;  // known with statistics_

  // Of the current document.
  std::string_view key_;
  const Analysis* analysis_ = nullptr;  // if it is marked
  std::string row_bytes_;
  IndexRow row_;
  bool has_row_ = false;
  bool is_candidate_ = false;                     // candidates_ is at it, and what that tells holds
  std::vector<std::optional<double>> distances_;  // those that are known
};

}  // namespace kindred::search

#endif  // KINDRED_INDEX_EVALUATOR_H_
