#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "command/handler_tools.h"
#include "sorted_sets/member_range.h"
#include "sorted_sets/sorted_set_families.h"
#include "sorted_sets/sorted_set_tools.h"

namespace kindred {
namespace {

// What the name of a command and its options say. Options may set only what the name leaves open.
struct RangeOptions {
  std::optional<MemberRange::By> by = {};
  std::optional<Tree::Order> order = {};
  bool takes_withscores = true;
  bool with_scores = false;
  int64_t offset = 0;
  int64_t count = -1;  // negative: all
};

struct RangeQuery {
  RangeOptions options;
  Tree::Order order;
  MemberRange range;
};

RangeOptions ParseRangeOptions(Args words, RangeOptions options) {
  for (size_t i = 0; i < words.size(); ++i) {
    if (options.takes_withscores && SameWord(words[i], "withscores")) {
      options.with_scores = true;
    } else if (i + 2 < words.size() && SameWord(words[i], "limit")) {
      options.offset = IntegerArgument(words[++i]);
      options.count = IntegerArgument(words[++i]);
    } else if (!options.order.has_value() && SameWord(words[i], "rev")) {
      options.order = Tree::Order::kDescending;
    } else if (!options.by.has_value() && SameWord(words[i], "byscore")) {
      options.by = MemberRange::By::kScore;
    } else if (!options.by.has_value() && SameWord(words[i], "bylex")) {
      options.by = MemberRange::By::kLex;
    } else {
      Fail(kSyntax);
    }
  }
  return options;
}

// `words`: start stop option*
RangeQuery ParseRangeQuery(Args words, const RangeOptions& given) {
  RangeOptions options = ParseRangeOptions(words.subspan(2), given);
  const MemberRange::By by = options.by.value_or(MemberRange::By::kRank);
  const Tree::Order order = options.order.value_or(Tree::Order::kAscending);
  if (by == MemberRange::By::kRank && options.count != -1)
    Fail("ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
  if (by == MemberRange::By::kLex && options.with_scores)
    Fail("ERR syntax error, WITHSCORES not supported in combination with BYLEX");
  if (by == MemberRange::By::kRank) options.offset = 0;
  return {options, order, MemberRange(by, words[0], words[1], order)};
}

// A negative offset skips all members, and a negative count takes all.
RankRange LimitedRanks(const RangeQuery& query, SortedSet& set) {
  const RankRange all = query.range.RanksIn(set);
  const uint64_t skipped = std::min(static_cast<uint64_t>(query.options.offset), all.size());
  const uint64_t taken = std::min(static_cast<uint64_t>(query.options.count), all.size() - skipped);
  const uint64_t from =
      query.order == Tree::Order::kAscending ? all.from + skipped : all.to - skipped - taken;
  return {from, from + taken};
}

void ReplyRange(CommandKey& key, const RangeQuery& query, ReplyWriter& reply) {
  std::optional<SortedSet> set = ReadSortedSet(key);
  if (!set.has_value()) return reply.Array(0);
  const RankRange ranks = LimitedRanks(query, *set);
  const ScoredReply write(ranks.size(), ScoredReply::ShapeOf(query.options.with_scores, reply),
                          reply);
  set->Scan(ranks.from, ranks.to, query.order, write);
}

void Zrange(CommandKeys& keys, Args args, ReplyWriter& reply) {
  ReplyRange(keys[0], ParseRangeQuery(args.subspan(2), {}), reply);
}

template <MemberRange::By kBy, Tree::Order kOrder>
void ZrangeBy(CommandKeys& keys, Args args, ReplyWriter& reply) {
  ReplyRange(keys[0], ParseRangeQuery(args.subspan(2), {.by = kBy, .order = kOrder}), reply);
}

void Zrangestore(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const RangeQuery query = ParseRangeQuery(args.subspan(3), {.takes_withscores = false});
  std::vector<ScoredMember> members;
  if (std::optional<SortedSet> set = ReadSortedSet(keys[1])) {
    const RankRange ranks = LimitedRanks(query, *set);
    members = set->Slice(ranks.from, ranks.to, Tree::Order::kAscending);
  }
  StoreSortedSet(keys[0], std::move(members), "zrangestore", reply);
}

constexpr CommandRow kRangeRows[] = {
    {.name = "zrange",
     .arity = -4,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<Zrange>,
     .summary = "Lists members between two ranks, scores or names, in either direction.",
     .since = "1.2.0",
     .group = "sorted-set",
     .complexity = "O(log(N)+M) for M members in a sorted set of N",
     .arguments = "key start stop [sortby=BYSCORE|BYLEX] [REV] [limit=LIMIT {offset:integer "
                  "count}] [WITHSCORES]"},
    {.name = "zrangestore",
     .arity = -5,
     .flags = kFlagWrite | kFlagDenyOom | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = {1, 2, 1},
     .key_use = kKeyOverwrite | kKeyUpdate,
     .rest_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kManyKeys,
     .run = Run<Zrangestore>,
     .summary = "Like ZRANGE, but writes the result to a key.",
     .since = "6.2.0",
     .group = "sorted-set",
     .complexity = "O(log(N)+M) for M members in a sorted set of N",
     .arguments = "dst:key src:key min max [sortby=BYSCORE|BYLEX] [REV] [limit=LIMIT "
                  "{offset:integer count}]"},
    {.name = "zrevrange",
     .arity = -4,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<ZrangeBy<MemberRange::By::kRank, Tree::Order::kDescending>>,
     .summary = "Returns the members in a range of indexes, counted from the highest score.",
     .since = "1.2.0",
     .group = "sorted-set",
     .complexity = "O(log(N)+M) for M members in a sorted set of N",
     .arguments = "key start:integer stop:integer [WITHSCORES]",
     .deprecated_since = "6.2.0",
     .replaced_by = "`ZRANGE` with the `REV` argument"},
    {.name = "zrangebyscore",
     .arity = -4,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<ZrangeBy<MemberRange::By::kScore, Tree::Order::kAscending>>,
     .summary = "Lists members between two scores, lowest first.",
     .since = "1.0.5",
     .group = "sorted-set",
     .complexity = "O(log(N)+M) for M members in a sorted set of N",
     .arguments = "key min:double max:double [WITHSCORES] [limit=LIMIT {offset:integer count}]",
     .deprecated_since = "6.2.0",
     .replaced_by = "`ZRANGE` with the `BYSCORE` argument"},
    {.name = "zrevrangebyscore",
     .arity = -4,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<ZrangeBy<MemberRange::By::kScore, Tree::Order::kDescending>>,
     .summary = "Lists members between two scores, highest first.",
     .since = "2.2.0",
     .group = "sorted-set",
     .complexity = "O(log(N)+M) for M members in a sorted set of N",
     .arguments = "key max:double min:double [WITHSCORES] [limit=LIMIT {offset:integer count}]",
     .deprecated_since = "6.2.0",
     .replaced_by = "`ZRANGE` with the `REV` and `BYSCORE` arguments"},
    {.name = "zrangebylex",
     .arity = -4,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<ZrangeBy<MemberRange::By::kLex, Tree::Order::kAscending>>,
     .summary = "Lists members that sort between two names.",
     .since = "2.8.9",
     .group = "sorted-set",
     .complexity = "O(log(N)+M) for M members in a sorted set of N",
     .arguments = "key min max [limit=LIMIT {offset:integer count}]",
     .deprecated_since = "6.2.0",
     .replaced_by = "`ZRANGE` with the `BYLEX` argument"},
    {.name = "zrevrangebylex",
     .arity = -4,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<ZrangeBy<MemberRange::By::kLex, Tree::Order::kDescending>>,
     .summary = "Returns the members in a lexicographical range, the last first.",
     .since = "2.8.9",
     .group = "sorted-set",
     .complexity = "O(log(N)+M) for M members in a sorted set of N",
     .arguments = "key max min [limit=LIMIT {offset:integer count}]",
     .deprecated_since = "6.2.0",
     .replaced_by = "`ZRANGE` with the `REV` and `BYLEX` arguments"},
};

}  // namespace

std::span<const CommandRow> SortedSetRangeCommands() { return kRangeRows; }

}  // namespace kindred
