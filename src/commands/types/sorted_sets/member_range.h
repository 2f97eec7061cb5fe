// The two ends of a range of a sorted set, as ZRANGE and its like have them: indexes, scores such
// as "(1.5", or members such as "[a" and "+".
//
// A value on the stack of one thread. It has views of the arguments.
#ifndef KINDRED_SORTED_SETS_MEMBER_RANGE_H_
#define KINDRED_SORTED_SETS_MEMBER_RANGE_H_

#include <cstdint>
#include <string_view>

#include "collection/arguments.h"
#include "sorted_sets/sorted_set.h"

namespace kindred {

class MemberRange {
 public:
  enum class By : uint8_t { kRank, kScore, kLex };

  // `start` and `stop` are in the direction of `order`. Fails the command if they are malformed.
  MemberRange(By by, std::string_view start, std::string_view stop,
              Tree::Order order = Tree::Order::kAscending);

  // Ranks always count from the lowest score.
  RankRange RanksIn(SortedSet& set) const;

 private:
  struct End {
    int64_t index = 0;      // kRank
    double score = 0;       // kScore
    std::string_view text;  // kLex: with its first character
    bool is_excluded = false;
  };

  End Parse(std::string_view text) const;
  uint64_t BoundIn(SortedSet& set, const End& end, bool is_upper) const;

  const By by_;
  const bool descends_;
  const End start_, stop_;
};

}  // namespace kindred

#endif  // KINDRED_SORTED_SETS_MEMBER_RANGE_H_
