// Arguments that the commands of several types have. Each function fails the command with Redis's
// error if they are malformed (tree/tree_stop.h).
//
// Pure functions, any thread.
#ifndef KINDRED_COLLECTION_ARGUMENTS_H_
#define KINDRED_COLLECTION_ARGUMENTS_H_

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "command/row.h"

namespace kindred {

// `error`: in place of the usual one.
int64_t IntegerArgument(std::string_view text, std::string_view error = {});
// Not negative.
uint64_t CountArgument(std::string_view text, std::string_view error = {});
// Seconds with a fraction, as BLPOP has them, in milliseconds. 0: for ever.
uint64_t TimeoutArgument(std::string_view text, const Call& call);

// The ranks from `from` up to, but without, `to`.
struct RankRange {
  uint64_t from = 0, to = 0;
  uint64_t size() const { return to - from; }
};
// Of indexes as LRANGE has them: both count, and a negative one counts from the end.
RankRange RanksOf(int64_t start, int64_t stop, uint64_t size);

// HSCAN, SSCAN, ZSCAN: key cursor [MATCH pattern] [COUNT count] [NOVALUES|NOSCORES]
struct ElementScan {
  uint64_t cursor = 0;
  std::string_view pattern = "*";
  uint64_t count = 10;
  bool has_values = true;

  // Redis looks at the cursor first, then at the key, and then at the options.
  explicit ElementScan(Args args);
  // `names_only` is the command's option that leaves out the values, if it has one.
  void ParseOptions(Args args, std::string_view names_only = {});
  bool Matches(std::string_view name) const;
};

// For `find_keys`: as many keys as args[count_at] says, which follow it, behind one at `lead`
// unless that is 0. Only that one, or none, if the number is wrong.
KeyRange CountedKeys(Args args, size_t count_at, size_t lead = 0);

}  // namespace kindred

#endif  // KINDRED_COLLECTION_ARGUMENTS_H_
