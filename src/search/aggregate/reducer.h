// The functions of REDUCE. Their states can be merged, so each node reduces its own rows, and all
// results are exact.
//
//   state := 5*u64 [first:row] count:varint (cell occurrences:varint)*
//
// Plain values.
#ifndef KINDRED_AGGREGATE_REDUCER_H_
#define KINDRED_AGGREGATE_REDUCER_H_

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>

#include "aggregate/top_rows.h"
#include "base/bytes.h"

namespace kindred::search {

struct Reducer {
  enum class Function : uint8_t {
    kCount,
    kSum,
    kAverage,
    kDeviation,
    kMin,
    kMax,
    kFirst,
    kCountDistinct,
    kList,
    kQuantile
  };

  Function function = Function::kCount;
  size_t input = 0, output = 0;  // columns
  double quantile = 0;
  SortKey by;  // of kFirst
};

class ReducerState {
 public:
  void Add(const Reducer& reducer, const Row& row);
  void Write(ByteWriter& out) const;
  void Merge(const Reducer& reducer, ByteReader& in);
  Cell Result(const Reducer& reducer) const;

  // An estimate of its memory.
  size_t Bytes() const { return sizeof(*this) + BytesOf(first_) + values_bytes_; }

 private:
  struct Moments {
    void Add(const Moments& other);

    double count = 0, sum = 0;
    double squares = 0;  // of the differences from the mean
    double min = std::numeric_limits<double>::infinity(), max = -min;
  };

  void AddNumber(const Reducer& reducer, const Cell& value);
  void AddValue(const Cell& value, uint64_t occurrences);
  void OfferFirst(const Reducer& reducer, Row candidate);
  Cell Quantile(double quantile) const;

  Moments moments_;
  Row first_;  // empty, or the sort key, the tie breaker and the value
  std::map<Cell, uint64_t> values_;
  size_t values_bytes_ = 0;
};

}  // namespace kindred::search

#endif  // KINDRED_AGGREGATE_REDUCER_H_
