// Puts the elements of a large set, hash or sorted set into the order of one of its trees. Added in
// that order they fill one page after the other; in any other, each would rewrite a page.
//
// One thread.
#ifndef KINDRED_IMPORT_PAGE_ORDER_H_
#define KINDRED_IMPORT_PAGE_ORDER_H_

#include "import/external_sort.h"
#include "rdb/object.h"

namespace kindred {

class PageOrder {
 public:
  using Order = SortedSetBuilder::Order;
  using OnPiece = absl::FunctionRef<absl::Status(const RdbObject& piece)>;

  explicit PageOrder(Order order) : order_(order) {}

  // REQUIRES: all parts are of one collection, which has this order
  absl::Status Add(const RdbObject& part);
  // In pieces that suit one command each.
  absl::Status Drain(size_t elements_max, OnPiece on_piece);

 private:
  const Order order_;
  Kind kind_ = Kind::kSet;
  ExternalSort sort_;  // a value is nothing, a score:u64, or a field's expires_ms:u64 and value
};

// About what the elements of a set, hash or sorted set take in memory; more than in a payload.
size_t BytesOfPart(const RdbObject& part);

}  // namespace kindred

#endif  // KINDRED_IMPORT_PAGE_ORDER_H_
