// A step that needs all its rows before it gives any. Each node fills one, and the coordinator
// merges them into another. It fails the query beyond the limits of results.
//
// A value of one thread.
#ifndef KINDRED_AGGREGATE_COLLECTOR_H_
#define KINDRED_AGGREGATE_COLLECTOR_H_

#include <cstdint>
#include <vector>

#include "base/bytes.h"
#include "schema/cell.h"
#include "schema/deadline.h"

namespace kindred::search {

class Collector {
 public:
  virtual ~Collector() = default;

  virtual void Add(const Row& row, Deadline& deadline) = 0;
  virtual void Write(ByteWriter& out) const = 0;
  // Adds what another one has written. If that is malformed, the reader fails.
  virtual void Merge(ByteReader& in) = 0;

  // How many rows it would give without a limit.
  virtual uint64_t total() const = 0;
  // Then only total() is used any more.
  virtual std::vector<Row> Take() = 0;
};

}  // namespace kindred::search

#endif  // KINDRED_AGGREGATE_COLLECTOR_H_
