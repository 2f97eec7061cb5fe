// The coordinator's part of an AggregatePlan: from the rows of its first stage to those of the
// reply.
//
// A value on the stack of one thread, which the plan outlives. It may Fail.
#ifndef KINDRED_RESULTS_AGGREGATE_ROWS_H_
#define KINDRED_RESULTS_AGGREGATE_ROWS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "results/aggregate_plan.h"
#include "results/round.h"

namespace kindred::search {

class AggregateRows {
 public:
  // If the plan loads anything, `documents` has one for each row. `total` is that of the first
  // stage.
  AggregateRows(const IndexDefinition& index, const AggregatePlan& plan, std::vector<Row> rows,
                uint64_t total, const Documents& documents);

  uint64_t total() const { return total_; }
  size_t size() const { return rows_.size(); }
  // As a map of its properties.
  void Write(size_t row, ReplyWriter& reply) const;
  // As Cursor::rows.
  std::string Encode() const;

 private:
  void Load(const IndexDefinition& index, const Documents& documents);
  void RunStage(size_t number, Deadline& deadline);
  std::vector<std::pair<std::string_view, const Cell*>> PropertiesOf(const Row& row) const;

  const AggregatePlan& plan_;
  std::vector<Row> rows_;
  uint64_t total_;
};

// The reply for a batch (results/cursors.h), which may be malformed.
void WriteCursorBatch(std::string_view batch, ReplyWriter& reply);

}  // namespace kindred::search

#endif  // KINDRED_RESULTS_AGGREGATE_ROWS_H_
