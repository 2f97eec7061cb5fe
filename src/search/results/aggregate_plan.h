// FT.AGGREGATE's arguments as stages over rows of one width. The nodes run the first stage. The
// coordinator merges it, loads from the documents what the index does not have, and runs the
// others. Column 0 breaks ties: it has the key in the first stage, and later the rank in the stage
// before.
//
// A plain value.
#ifndef KINDRED_RESULTS_AGGREGATE_PLAN_H_
#define KINDRED_RESULTS_AGGREGATE_PLAN_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "aggregate/stage.h"
#include "results/column_source.h"
#include "results/cursors.h"
#include "results/query_arguments.h"
#include "results/round.h"

namespace kindred::search {

struct AggregatePlan {
  struct NamedColumn {
    std::string name;
    size_t column = 0;
    bool shows_null = false;
  };

  // `in` is at the command's name. It may fail the command.
  static AggregatePlan Parse(const IndexDefinition& index, ArgumentReader in, Round round);
  // The steps behind FT.HYBRID's COMBINE, for rows that the caller makes in place of the first
  // stage. `scores` names their columns from 1 on, the last being the combined score; "" hides one.
  static AggregatePlan ParseHybrid(const IndexDefinition& index, ArgumentReader in,
                                   std::span<const std::string_view> scores,
                                   QueryArguments& common);

  bool loads() const { return whole_column || !loaded.empty() || !loaded_arrays.empty(); }

  Query query;
  uint64_t timeout_ms = 0;
  size_t width = 1;
  std::vector<ColumnSource> sources = {ColumnSource()};
  std::vector<NamedColumn> loaded;         // by their identifiers
  std::vector<NamedColumn> loaded_arrays;  // likewise, only for the reply (results/all_values.h)
  std::optional<size_t> whole_column;      // for LOAD *: a list of names and values
  std::vector<Stage> stages;
  size_t counted_stage = 0;  // its total is the reply's
  std::vector<NamedColumn> output;
  bool returns_all_values = false;
  std::optional<Cursor> cursor;  // without rows
};

}  // namespace kindred::search

#endif  // KINDRED_RESULTS_AGGREGATE_PLAN_H_
