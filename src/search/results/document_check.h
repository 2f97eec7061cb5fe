// Tests a fetched document, which may have changed since a node found it.
//
// A value on the stack of one thread, which its arguments outlive.
#ifndef KINDRED_RESULTS_DOCUMENT_CHECK_H_
#define KINDRED_RESULTS_DOCUMENT_CHECK_H_

#include <optional>
#include <string_view>

#include "query/matcher.h"
#include "schema/analyzer.h"

namespace kindred::search {

class DocumentCheck {
 public:
  DocumentCheck(const IndexDefinition& index, const Query& query, Deadline& deadline);

  bool StillMatches(std::string_view key, const std::optional<Document>& document);

 private:
  const IndexDefinition& index_;
  const Query& query_;
  Deadline& deadline_;
  Analyzer analyzer_;
  IndexRow row_;
};

}  // namespace kindred::search

#endif  // KINDRED_RESULTS_DOCUMENT_CHECK_H_
