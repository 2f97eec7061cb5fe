// The best rows of a query in the whole cluster, such that each agrees with its fetched document.
//
// Each node sends its best rows, and some to spare. The coordinator fetches the documents of the
// page, and computes their rows anew. One that has changed moves or leaves, so that others enter
// the page and are fetched in turn. No document is fetched twice.
//
// The *horizon* is the first row behind which a node has held rows back. A page that reaches beyond
// it may lack a better row, and takes another round.
//
//   answer     := partial [statistics]          aggregate/top_rows.h
//   statistics := count:varint u64*             the average length, and each word's idf
//
// Used by one thread at a time, but WriteAnswer may run on several. It may Fail.
#ifndef KINDRED_RESULTS_RANKING_H_
#define KINDRED_RESULTS_RANKING_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "aggregate/stage.h"
#include "results/column_source.h"
#include "results/round.h"

namespace kindred::search {

struct Selection {
  size_t AddColumn(ColumnSource source) {
    source.column = width;
    sources.push_back(source);
    return width++;
  }

  Query query = {};
  std::vector<ColumnSource> sources = {ColumnSource()};  // the first is the key
  size_t width = 1;
  Stage stage = {};                   // without a grouping; for KNN, it keeps the k nearest
  std::optional<Ordering> page = {};  // of the rows that the stage keeps; nothing: all
  bool fetches = false;               // the page's documents
};

class Ranking {
 public:
  // `index` outlives it.
  Ranking(const IndexDefinition& index, Selection selection, Round round);

  const Query& query() const { return selection_.query; }

  void WriteAnswer(const IndexView& view, ByteWriter& out) const;
  void ReadAnswer(ByteReader& in);
  // Takes the documents into account, and adds what it still lacks to `demand`.
  void Review(const Documents& documents, Demand& demand);

  // REQUIRES, for these: it lacks nothing
  // How many rows the page would have without its limit.
  uint64_t total() const { return selection_.page ? kept() : total_; }
  // Once. With BM25STD.NORM, it divides the scores by the best that the stage has seen.
  std::vector<Row> TakePage();

 private:
  struct Candidate {
    Row row;
    size_t answer = 0;
    bool is_checked = false;  // the row is that of the fetched document
  };

  const Ordering& ordering() const { return selection_.stage.ordering; }
  size_t kept() const { return std::min(ordering().end(), candidates_.size()); }
  const ColumnSource* FindScore() const;
  bool sends_statistics() const;
  void LowerHorizon(const Row& row);
  void Sort();
  void Check(const Documents& documents);
  bool NeedsRound() const;
  // Places in candidates_, with up to `margin` more on both sides.
  std::vector<size_t> Page(size_t margin) const;

  // Constant after construction.
  const IndexDefinition& index_;
  Selection selection_;
  const Round round_;
  Ordering asked_;  // of each node

  // Of the coordinator.
  std::vector<Candidate> candidates_;                      // sorted
  std::vector<std::optional<WordStatistics>> statistics_;  // by answer
  std::optional<Row> horizon_;
  uint64_t total_ = 0;
  size_t dropped_ = 0;
  size_t margin_ = 0;  // it grows with each fetch, to get ahead of a writer
};

}  // namespace kindred::search

#endif  // KINDRED_RESULTS_RANKING_H_
