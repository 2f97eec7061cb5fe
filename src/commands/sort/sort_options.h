// The arguments of SORT and SORT_RO.
//
//   sort := name key (ASC | DESC | ALPHA | LIMIT offset count | BY pattern | GET pattern
//                     | STORE destination)*
//
// GET may be repeated; of the others the last one counts. Pure functions, any thread.
#ifndef KINDRED_SORT_SORT_OPTIONS_H_
#define KINDRED_SORT_SORT_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "collection/arguments.h"
#include "command/row.h"
#include "sort/sort_pattern.h"

namespace kindred {

// Its views are into the arguments.
struct SortOptions {
  // It does not throw: the node also parses commands that will be refused.
  static SortOptions Parse(Args args, bool may_store);

  // What LIMIT leaves of this many sorted elements.
  RankRange Limit(uint64_t size) const;
  bool ReadsOtherKeys() const;

  std::string_view error;  // not empty: the arguments are malformed, and this is the reply
  bool sorts = true;       // false if a pattern of BY names no key: "BY nosort"
  bool descends = false;
  bool is_alpha = false;
  int64_t offset = 0;
  int64_t count = -1;             // negative: all
  std::optional<SortPattern> by;  // only if it sorts
  std::vector<SortPattern> gets;
  size_t store_at = 0;  // where the destination stands among the arguments; 0: nowhere
};

// Whether this SORT or SORT_RO needs Call::other_key. REQUIRES: the arity fits
bool SortReadsOtherKeys(Args args);

}  // namespace kindred

#endif  // KINDRED_SORT_SORT_OPTIONS_H_
