// GROUPBY. A row whose key is a list belongs to the group of each item. Groups come in the order of
// their keys.
//
//   partial := count:varint (key:row state*)*        aggregate/reducer.h
#ifndef KINDRED_AGGREGATE_ROW_GROUPS_H_
#define KINDRED_AGGREGATE_ROW_GROUPS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "aggregate/reducer.h"
#include "base/bytes.h"

namespace kindred::search {

struct Grouping {
  std::vector<size_t> columns;
  std::vector<Reducer> reducers;
};

class RowGroups final : public Collector {
 public:
  RowGroups(Grouping grouping, size_t width) : grouping_(std::move(grouping)), width_(width) {}

  void Add(const Row& row, Deadline& deadline) override;
  void Write(ByteWriter& out) const override;
  void Merge(ByteReader& in) override;
  uint64_t total() const override { return groups_.size(); }
  std::vector<Row> Take() override;

 private:
  // Changes each state of the group with key_.
  void Update(absl::FunctionRef<void(const Reducer&, ReducerState&)> change);

  const Grouping grouping_;
  const size_t width_;
  std::map<Row, std::vector<ReducerState>> groups_;
  Row key_;  // as far as it is made; empty between rows
  size_t bytes_ = 0;
};

}  // namespace kindred::search

#endif  // KINDRED_AGGREGATE_ROW_GROUPS_H_
