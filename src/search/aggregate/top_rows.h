// SORTBY and LIMIT: keeps the first `offset + count` rows in a heap. Nulls come last in both
// directions, and the first column breaks ties.
//
//   partial := total:varint count:varint row*
#ifndef KINDRED_AGGREGATE_TOP_ROWS_H_
#define KINDRED_AGGREGATE_TOP_ROWS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "aggregate/collector.h"
#include "base/bytes.h"

namespace kindred::search {

struct SortKey {
  size_t column = 0;
  bool is_descending = false;

  // Negative if `a` comes first.
  int Compare(const Cell& a, const Cell& b) const;
};

struct Ordering {
  bool Precedes(const Row& a, const Row& b) const;
  // The rank behind the last row that it keeps.
  size_t end() const { return count ? offset + *count : SIZE_MAX; }

  std::vector<SortKey> keys = {};
  size_t offset = 0;
  std::optional<size_t> count = {};  // nothing: all
};

class TopRows final : public Collector {
 public:
  TopRows(Ordering ordering, size_t width) : ordering_(std::move(ordering)), width_(width) {}

  void Add(const Row& row, Deadline& deadline) override;
  // For rows that are known not to be kept.
  void AddToTotal(uint64_t rows) { total_ += rows; }
  void Write(ByteWriter& out) const override;
  void Merge(ByteReader& in) override;
  uint64_t total() const override { return total_; }
  std::vector<Row> Take() override;

 private:
  struct Precedes {
    bool operator()(const Row& a, const Row& b) const { return ordering->Precedes(a, b); }
    const Ordering* ordering;
  };

  bool is_full() const { return heap_.size() >= ordering_.end(); }
  bool Wants(const Row& row) const;
  void Keep(Row row);

  const Ordering ordering_;
  const size_t width_;
  std::vector<Row> heap_;  // the last row is on top
  uint64_t total_ = 0;
  size_t bytes_ = 0;
};

}  // namespace kindred::search

#endif  // KINDRED_AGGREGATE_TOP_ROWS_H_
