// HIGHLIGHT: puts tags around the words by which a document matches.
//
// A plain value. It may Fail.
#ifndef KINDRED_RESULTS_HIGHLIGHTER_H_
#define KINDRED_RESULTS_HIGHLIGHTER_H_

#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "schema/argument_reader.h"
#include "schema/index_definition.h"

namespace kindred::search {

class Highlighter {
 public:
  using Terms = std::set<std::string, std::less<>>;

  // `in` is behind HIGHLIGHT. `index` outlives it.
  Highlighter(const IndexDefinition& index, ArgumentReader& in);

  // The field with this identifier, if it is to be highlighted; else null.
  const Field* Find(std::string_view identifier) const;
  std::string Mark(const Field& field, std::string_view text, const Terms& matched) const;

 private:
  const IndexDefinition& index_;
  std::vector<const Field*> fields_;
  std::string open_ = "<b>", close_ = "</b>";
};

}  // namespace kindred::search

#endif  // KINDRED_RESULTS_HIGHLIGHTER_H_
