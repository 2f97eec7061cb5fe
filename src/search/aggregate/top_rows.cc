#include "aggregate/top_rows.h"

#include <algorithm>

#include "schema/argument_reader.h"
#include "schema/search_limits.h"

namespace kindred::search {

int SortKey::Compare(const Cell& a, const Cell& b) const {
  if (a.is_null() || b.is_null()) return int{a.is_null()} - int{b.is_null()};
  return is_descending ? b.Compare(a) : a.Compare(b);
}

bool Ordering::Precedes(const Row& a, const Row& b) const {
  for (const SortKey& key : keys) {
    if (const int order = key.Compare(a[key.column], b[key.column]); order != 0) return order < 0;
  }
  return a[0] < b[0];
}

bool TopRows::Wants(const Row& row) const {
  return !is_full() || (!heap_.empty() && Precedes{&ordering_}(row, heap_.front()));
}

void TopRows::Keep(Row row) {
  if (is_full()) {
    std::pop_heap(heap_.begin(), heap_.end(), Precedes{&ordering_});
    bytes_ -= BytesOf(heap_.back());
    heap_.pop_back();
  }
  bytes_ += BytesOf(row);
  heap_.push_back(std::move(row));
  std::push_heap(heap_.begin(), heap_.end(), Precedes{&ordering_});
  CheckLimit(heap_.size(), kResultsMax, "results");
  CheckLimit(bytes_, kResultBytesMax, "bytes of results");
}

void TopRows::Add(const Row& row, Deadline& deadline) {
  deadline.Spend(width_);
  ++total_;
  if (Wants(row)) Keep(row);
}

void TopRows::Write(ByteWriter& out) const {
  out.Varint(total_);
  out.Varint(heap_.size());
  for (const Row& row : heap_) WriteRow(row, out);
}

void TopRows::Merge(ByteReader& in) {
  total_ += in.Varint();
  for (uint64_t count = in.Varint(); count > 0 && in.ok(); --count) {
    Row row = ReadRow(in, width_);
    if (Wants(row)) Keep(std::move(row));
  }
}

std::vector<Row> TopRows::Take() {
  std::sort_heap(heap_.begin(), heap_.end(), Precedes{&ordering_});
  heap_.erase(heap_.begin(), heap_.begin() + std::min(ordering_.offset, heap_.size()));
  return std::move(heap_);
}

}  // namespace kindred::search
