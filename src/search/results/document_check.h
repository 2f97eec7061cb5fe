// Tests a fetched document, which may have changed since a node found it, and gives the values that
// the index would have for this version.
//
// A value on the stack of one thread, which its arguments outlive.
#ifndef KINDRED_RESULTS_DOCUMENT_CHECK_H_
#define KINDRED_RESULTS_DOCUMENT_CHECK_H_

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>

#include "query/matcher.h"
#include "results/column_source.h"
#include "schema/analyzer.h"

namespace kindred::search {

class DocumentCheck {
 public:
  DocumentCheck(const IndexDefinition& index, const Query& query,
                std::span<const ColumnSource> sources, Deadline& deadline);

  bool StillMatches(std::string_view key, const std::optional<Document>& document);

  // These are about the document that has just matched.
  // Sets the columns of the sources. Without `statistics`, the score stays as it is.
  void Fill(Row& row, const WordStatistics* statistics);
  void ForEachMatchedWord(Matcher::VisitTerm visit);

 private:
  struct Distances {
    std::optional<double> operator()(size_t clause) const;
    const DocumentCheck& check;
  };

  Matcher NewMatcher(const WordStatistics* statistics = nullptr) {
    return {index_, query_, row_, distance_to_, deadline_, statistics};
  }

  const IndexDefinition& index_;
  const Query& query_;
  const std::span<const ColumnSource> sources_;
  Deadline& deadline_;
  const Distances distance_to_ = {*this};
  Analyzer analyzer_;
  Analysis analysis_;
  IndexRow row_;
};

}  // namespace kindred::search

#endif  // KINDRED_RESULTS_DOCUMENT_CHECK_H_
