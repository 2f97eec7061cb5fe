// A part of an FT.AGGREGATE pipeline: steps that take one row at a time, and then one that needs
// all rows. A plain value.
#ifndef KINDRED_AGGREGATE_STAGE_H_
#define KINDRED_AGGREGATE_STAGE_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "aggregate/row_groups.h"
#include "schema/expression.h"

namespace kindred::search {

struct Stage {
  // APPLY, or FILTER if it has no output.
  struct Step {
    Expression expression;
    std::optional<size_t> output;
  };

  std::unique_ptr<Collector> NewCollector(size_t width) const;
  // Runs the steps. False: a filter drops the row.
  bool Apply(Row& row, Deadline& deadline) const;
  void Feed(Row& row, Collector& collector, Deadline& deadline) const;

  std::vector<Step> steps = {};
  std::optional<Grouping> grouping = {};
  Ordering ordering = {};  // without a grouping
};

}  // namespace kindred::search

#endif  // KINDRED_AGGREGATE_STAGE_H_
