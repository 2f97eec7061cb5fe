// Makes the conditions for the values in a query, and counts them against the limit of terms.
//
// A value on the stack of one thread.
#ifndef KINDRED_QUERY_CONDITION_BUILDER_H_
#define KINDRED_QUERY_CONDITION_BUILDER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "query/query.h"
#include "query/query_scanner.h"
#include "schema/index_definition.h"

namespace kindred::search {

using FieldList = std::vector<uint16_t>;

// An operator with one operand.
Condition Wrap(Condition::Kind kind, Condition child);

class ConditionBuilder {
 public:
  struct Bound {
    double number = 0;
    bool is_exclusive = false;
  };

  // Both outlive it.
  ConditionBuilder(const IndexDefinition& index, const QueryOptions& options)
      : index_(index), options_(options) {}

  size_t words() const { return words_; }
  void CountTerms(size_t count);

  // Nothing: it is a bare stop word. A phrase or parameter is never dropped, which would widen the
  // query.
  std::optional<Condition> Text(const FieldList& fields, const Literal& literal);
  Condition Fuzzy(const FieldList& fields, std::string_view word, size_t edits);
  Condition Tags(uint16_t field, std::span<const Literal> tags) const;
  static Condition Range(const FieldList& fields, Bound low, Bound high);
  static Condition Circle(const FieldList& fields, GeoPoint center, double radius,
                          std::string_view unit);

 private:
  bool IsIgnored(std::string_view word) const;
  Condition Scored(Condition condition);
  Condition Word(const FieldList& fields, std::string term);
  Condition WordOrStem(const FieldList& fields, const std::string& word);
  Condition WholeOrParts(const FieldList& fields, std::string_view text);
  void CheckIndexesEmpty(const FieldList& fields) const;

  const IndexDefinition& index_;
  const QueryOptions& options_;
  size_t words_ = 0;
  size_t terms_ = 0;
};

}  // namespace kindred::search

#endif  // KINDRED_QUERY_CONDITION_BUILDER_H_
