// Walks over the candidates of a query in an index, and tells of the current one what
// columns and postings know. It never reads a row.
//
// A value on the stack of one thread, which its arguments outlive.
#ifndef KINDRED_INDEX_CANDIDATES_H_
#define KINDRED_INDEX_CANDIDATES_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "index/column_reader.h"
#include "index/numbered_format.h"
#include "index/partial_rows.h"
#include "index/selector.h"

namespace kindred::search {

class Candidates {
 public:
  using Visit = absl::FunctionRef<void(const DocumentCell&)>;
  using AcceptsSlot = std::function<bool(uint16_t)>;  // null: all

  explicit Candidates(const Selector::Deps& deps)
      : deps_(deps),
        keys_(deps.index.data_id()),
        rows_(deps.index.fields.size(), deps.postings),
        selector_(deps, rows_) {}

  // These two come before the walk.
  void PrepareScores(const Condition& filter);
  size_t CountWith(const Condition& word, const NumberSet& ignored);

  // REQUIRES: it is called once
  void ForEach(const Condition& filter, const AcceptsSlot& accepts, Visit visit);
  void ForEachInList(uint16_t list, Visit visit);

  // What a candidate has yet to pass (Shortlist), and the part of the filter that has a score.
  std::span<const Condition* const> undecided() const { return shortlist_.undecided; }
  const Condition& scored() const { return scored_; }
  // Partial rows of the current one that are enough for those. Null: it takes the stored row.
  IndexRow* RowToDecide() { return can_decide_ ? PartialRow(/*needs_positions=*/true) : nullptr; }
  IndexRow* RowToScore() { return can_score_ ? PartialRow(has_phrase_) : nullptr; }
  // REQUIRES: HasColumn
  std::string_view CellOf(size_t field);

 private:
  Condition LoadScored(const Condition& condition);
  void Walk(const AcceptsSlot& accepts, Visit visit);
  IndexRow* PartialRow(bool needs_positions) {
    return rows_.RowOf(number_, words_, needs_positions);
  }

  const Selector::Deps deps_;
  IndexKeys keys_;
  PartialRows rows_;
  Selector selector_;
  Condition scored_;
  bool can_score_ = false, can_decide_ = false, has_phrase_ = false, has_retired_ = false;
  Shortlist shortlist_;
  std::map<size_t, ColumnReader> columns_;
  uint64_t number_ = 0, words_ = 0;  // of the current one
};

}  // namespace kindred::search

#endif  // KINDRED_INDEX_CANDIDATES_H_
