// Where a column of the results comes from, if the index has it. A plain value.
#ifndef KINDRED_RESULTS_COLUMN_SOURCE_H_
#define KINDRED_RESULTS_COLUMN_SOURCE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "index/evaluator.h"
#include "schema/cell.h"

namespace kindred::search {

struct ColumnSource {
  enum class Kind : uint8_t { kKey, kScore, kDistance, kField, kFoldedField };

  // A distance of the query, or a field of the schema other than a vector.
  static std::optional<ColumnSource> Find(const IndexDefinition& index, const Query& query,
                                          std::string_view name);

  bool is_field() const { return kind == Kind::kField || kind == Kind::kFoldedField; }
  // For a field's value as the index has it.
  Cell CellOf(const IndexDefinition& index, std::optional<std::string_view> value) const;

  Kind kind = Kind::kKey;
  size_t number = 0;  // of the clause, or the field
  size_t column = 0;
};

// Makes a row of `width` cells for each match on this node. Returns what the scores come from.
std::optional<WordStatistics> ForEachMatchingRow(const IndexDefinition& index, const Query& query,
                                                 const IndexView& view,
                                                 std::span<const ColumnSource> sources,
                                                 size_t width,
                                                 absl::FunctionRef<void(Row&, Deadline&)> visit);

}  // namespace kindred::search

#endif  // KINDRED_RESULTS_COLUMN_SOURCE_H_
