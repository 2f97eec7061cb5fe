#include <optional>
#include <vector>

#include "command/handler_tools.h"
#include "sorted_sets/sorted_set_families.h"
#include "sorted_sets/sorted_set_tools.h"

namespace kindred {
namespace {

// False: `word` is no option.
bool TakeZaddOption(std::string_view word, ZaddOptions* options) {
  if (SameWord(word, "nx")) return options->only_new = true;
  if (SameWord(word, "xx")) return options->only_existing = true;
  if (SameWord(word, "gt")) return options->only_greater = true;
  if (SameWord(word, "lt")) return options->only_less = true;
  if (SameWord(word, "ch")) return options->counts_changed = true;
  if (SameWord(word, "incr")) return options->increments = true;
  return false;
}

// ZINCRBY is ZADD with INCR.
template <bool kIncrements>
void Zadd(CommandKeys& keys, Args args, ReplyWriter& reply) {
  ZaddOptions options = {.increments = kIncrements};
  Args rest = args.subspan(2);
  while (!rest.empty() && TakeZaddOption(rest.front(), &options)) rest = rest.subspan(1);
  if (rest.empty() || rest.size() % 2 != 0) Fail(kSyntax);
  if (options.only_new && options.only_existing)
    Fail("ERR XX and NX options at the same time are not compatible");
  if (options.only_new + options.only_greater + options.only_less > 1)
    Fail("ERR GT, LT, and/or NX options at the same time are not compatible");
  if (options.increments && rest.size() > 2)
    Fail("ERR INCR option supports a single increment-element pair");
  std::vector<ZaddPair> pairs;
  pairs.reserve(rest.size() / 2);
  for (size_t i = 0; i < rest.size(); i += 2)
    pairs.push_back({ScoreArgument(rest[i]), rest[i + 1]});
  AddToSortedSet(keys[0], options, pairs, reply);
}

void CommitZbuild(CommandKey& key, ReplyWriter& reply) {
  Collection* const collection = key.Find(Kind::kSortedSet);
  if (collection == nullptr) return reply.Integer(0);
  SortedSetBuilder builder(*collection);
  const uint64_t size = builder.size(SortedSetBuilder::Order::kByScore);
  if (size > 0) {
    builder.Commit();
    key.Notify('z', "zadd");
  }
  reply.Integer(static_cast<int64_t>(size));
}

// It appends only at the offset that it is told, so it may be sent twice.
void Zbuild(CommandKeys& keys, Args args, ReplyWriter& reply) {
  using Order = SortedSetBuilder::Order;
  if (args.size() == 3 && SameWord(args[2], "commit")) return CommitZbuild(keys[0], reply);
  const Order order = SameWord(args[2], "byscore") ? Order::kByScore : Order::kByHash;
  if (args.size() % 2 != 0 || (order == Order::kByHash && !SameWord(args[2], "byhash")))
    Fail(kSyntax);
  const uint64_t offset = CountArgument(args[3]);
  std::vector<ScoredMember> members;
  members.reserve(args.size() / 2);
  for (size_t i = 4; i < args.size(); i += 2)
    members.push_back({std::string(args[i + 1]), ScoreArgument(args[i])});
  Collection* const collection = keys[0].Find(Kind::kSortedSet);
  if (collection == nullptr) return reply.Integer(0);
  SortedSetBuilder builder(*collection);
  if (offset == builder.size(order) && !members.empty()) builder.Append(order, members);
  reply.Integer(static_cast<int64_t>(builder.size(order)));
}

void Zrem(CommandKeys& keys, Args args, ReplyWriter& reply) {
  std::optional<SortedSet> set = FindSortedSet(keys[0]);
  if (!set.has_value()) return reply.Integer(0);
  int64_t removed = 0;
  ForEachElement(args.size() - 2, [&](size_t i) { removed += set->Remove(args[2 + i]) ? 1 : 0; });
  if (removed > 0) keys[0].Notify('z', "zrem");
  reply.Integer(removed);
}

void Zcard(CommandKeys& keys, Args, ReplyWriter& reply) {
  const std::optional<SortedSet> set = ReadSortedSet(keys[0]);
  reply.Integer(set.has_value() ? static_cast<int64_t>(set->size()) : 0);
}

// One reply for each member.
void Zscore(CommandKeys& keys, Args args, ReplyWriter& reply) {
  std::optional<SortedSet> set = ReadSortedSet(keys[0]);
  ForEachElement(args.size() - 2, [&](size_t i) {
    const std::optional<double> score = set.has_value() ? set->ScoreOf(args[2 + i]) : std::nullopt;
    score.has_value() ? reply.Double(*score) : reply.Nil();
  });
}

void Zmscore(CommandKeys& keys, Args args, ReplyWriter& reply) {
  reply.Array(args.size() - 2);
  Zscore(keys, args, reply);
}

template <bool kIsReverse>
void Zrank(CommandKeys& keys, Args args, ReplyWriter& reply) {
  if (args.size() > 4) Fail(WrongArity(keys.call().row->name));
  const bool with_score = args.size() == 4;
  if (with_score && !SameWord(args[3], "withscore")) Fail(kSyntax);
  std::optional<SortedSet> set = ReadSortedSet(keys[0]);
  const std::optional<double> score = set.has_value() ? set->ScoreOf(args[2]) : std::nullopt;
  if (!score.has_value()) return with_score ? reply.NilArray() : reply.Nil();
  const uint64_t rank = set->RankOf(args[2], *score);
  if (with_score) reply.Array(2);
  reply.Integer(static_cast<int64_t>(kIsReverse ? set->size() - 1 - rank : rank));
  if (with_score) reply.Double(*score);
}

constexpr CommandRow kMemberRows[] = {
    {.name = "zadd",
     .arity = -4,
     .flags = kFlagWrite | kFlagDenyOom | kFlagFast | kFlagCollection | kFlagHandsOver,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyUpdate,
     .kind = RowKind::kWrite,
     .run = Run<Zadd<false>>,
     .summary = "Writes members with their scores, optionally only under a condition.",
     .since = "1.2.0",
     .group = "sorted-set",
     .complexity = "O(M*log(N)) for M members in a sorted set of N",
     .arguments = "key [condition=NX|XX] [comparison=GT|LT] [change=CH] [increment=INCR] "
                  "data={score:double member}..."},
    {.name = "zincrby",
     .arity = 4,
     .flags = kFlagWrite | kFlagDenyOom | kFlagFast | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyUpdate,
     .kind = RowKind::kWrite,
     .run = Run<Zadd<true>>,
     .summary = "Adds a number to the score of a member. A new member starts at 0.",
     .since = "1.2.0",
     .group = "sorted-set",
     .complexity = "O(log(N)) for a sorted set of N members",
     .arguments = "key increment:integer member"},
    {.name = "zbuild",
     .arity = -3,
     .flags = kFlagWrite | kFlagDenyOom | kFlagCollection,
     .acl = kAclSortedSet | kAclDangerous,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyUpdate | kKeyDelete,
     .kind = RowKind::kWrite,
     .run = Run<Zbuild>,
     .summary = "Builds the replacement of a sorted set from sorted members, for kindred import.",
     .since = "0.3.0",
     .group = "sorted-set",
     .complexity = "O(M+log(N)) for M members in a sorted set of N",
     .arguments = "key step=BYSCORE|BYHASH|COMMIT [offset:integer] [data={score:double member}]...",
     .is_internal = true},
    {.name = "zrem",
     .arity = -3,
     .flags = kFlagWrite | kFlagFast | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyDelete,
     .kind = RowKind::kWrite,
     .run = Run<Zrem>,
     .summary = "Takes the named members out of a sorted set, and counts those that it had.",
     .since = "1.2.0",
     .group = "sorted-set",
     .complexity = "O(M*log(N)) for M members in a sorted set of N",
     .arguments = "key member..."},
    {.name = "zcard",
     .arity = 2,
     .flags = kFlagReadonly | kFlagFast | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly,
     .kind = RowKind::kRead,
     .run = Run<Zcard>,
     .summary = "Tells how large a sorted set is.",
     .since = "1.2.0",
     .group = "sorted-set",
     .complexity = "O(1)",
     .arguments = "key"},
    {.name = "zscore",
     .arity = 3,
     .flags = kFlagReadonly | kFlagFast | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<Zscore>,
     .summary = "Reads one member's score.",
     .since = "1.2.0",
     .group = "sorted-set",
     .complexity = "O(log(N)) for a sorted set of N members",
     .arguments = "key member"},
    {.name = "zmscore",
     .arity = -3,
     .flags = kFlagReadonly | kFlagFast | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<Zmscore>,
     .summary = "Like ZSCORE, for several members at once.",
     .since = "6.2.0",
     .group = "sorted-set",
     .complexity = "O(M*log(N)) for M members in a sorted set of N",
     .arguments = "key member..."},
    {.name = "zrank",
     .arity = -3,
     .flags = kFlagReadonly | kFlagFast | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<Zrank<false>>,
     .summary = "Tells how many members sort before the given one.",
     .since = "2.0.0",
     .group = "sorted-set",
     .complexity = "O(log(N)) for a sorted set of N members",
     .arguments = "key member [WITHSCORE]"},
    {.name = "zrevrank",
     .arity = -3,
     .flags = kFlagReadonly | kFlagFast | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<Zrank<true>>,
     .summary = "Tells how many members sort after the given one.",
     .since = "2.0.0",
     .group = "sorted-set",
     .complexity = "O(log(N)) for a sorted set of N members",
     .arguments = "key member [WITHSCORE]"},
};

}  // namespace

std::span<const CommandRow> SortedSetMemberCommands() { return kMemberRows; }

}  // namespace kindred
