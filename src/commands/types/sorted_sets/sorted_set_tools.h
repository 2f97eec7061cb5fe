// What the handlers of sorted set and geo commands do in the same way. Each function may fail the
// command (tree/tree_stop.h).
//
// Pure functions, any thread.
#ifndef KINDRED_SORTED_SETS_SORTED_SET_TOOLS_H_
#define KINDRED_SORTED_SETS_SORTED_SET_TOOLS_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "collection/arguments.h"
#include "collection/command_keys.h"
#include "resp/errors.h"
#include "sorted_sets/sorted_set.h"

namespace kindred {

// Whatever strtod takes as a whole, except for leading space, NaN, overflow and underflow to zero.
double ScoreArgument(std::string_view text, std::string_view error = kNotFloat);

// As CommandKey's Find and Read. Nothing: the key does not exist.
std::optional<SortedSet> FindSortedSet(CommandKey& key);
std::optional<SortedSet> ReadSortedSet(CommandKey& key);

// The options of ZADD.
struct ZaddOptions {
  bool only_new = false;        // NX
  bool only_existing = false;   // XX
  bool only_greater = false;    // GT
  bool only_less = false;       // LT
  bool counts_changed = false;  // CH
  bool increments = false;      // INCR
};
struct ZaddPair {
  double score = 0;
  std::string_view member;
};
// ZADD behind its parsing: the changes, the event and the reply.
void AddToSortedSet(CommandKey& key, const ZaddOptions& options, std::span<const ZaddPair> pairs,
                    ReplyWriter& reply);

// Removes these ranks of the key's `set`, and tells `event` if there are any.
void EraseFromSortedSet(CommandKey& key, SortedSet& set, RankRange ranks, std::string_view event);

// The end of a STORE command: `members` replace the key, and their number is the reply.
void StoreSortedSet(CommandKey& key, std::vector<ScoredMember> members, std::string_view event,
                    ReplyWriter& reply);

// Writes an array of members. It is called once for each of them.
class ScoredReply {
 public:
  enum class Shape : uint8_t {
    kMembers,  // without scores
    kFlat,     // member, score, member, score
    kPairs,    // an array of two for each
  };

  // The shape of a command that has the option WITHSCORES.
  static Shape ShapeOf(bool with_scores, const ReplyWriter& reply);

  // `reply` outlives it.
  ScoredReply(uint64_t count, Shape shape, ReplyWriter& reply);

  void operator()(std::string_view member, double score) const;

 private:
  const Shape shape_;
  ReplyWriter& reply_;
};

}  // namespace kindred

#endif  // KINDRED_SORTED_SETS_SORTED_SET_TOOLS_H_
