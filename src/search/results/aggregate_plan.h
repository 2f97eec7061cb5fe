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
#include <string>
#include <vector>

#include "aggregate/stage.h"
#include "results/column_source.h"

namespace kindred::search {

struct AggregatePlan {
  struct NamedColumn {
    std::string name;
    size_t column = 0;
    bool shows_null = false;
  };

  // `in` is at the command's name. It may fail the command.
  static AggregatePlan Parse(const IndexDefinition& index, ArgumentReader in);

  Query query;
  uint64_t timeout_ms = 0;
  size_t width = 1;
  std::vector<ColumnSource> sources = {ColumnSource()};
  std::vector<NamedColumn> loaded;     // by their identifiers
  std::optional<size_t> whole_column;  // for LOAD *: a list of names and values
  std::vector<Stage> stages;
  size_t counted_stage = 0;  // its total is the reply's
  std::vector<NamedColumn> output;
};

}  // namespace kindred::search

#endif  // KINDRED_RESULTS_AGGREGATE_PLAN_H_
