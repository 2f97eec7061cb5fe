#include <optional>

#include "command/handler_tools.h"
#include "sorted_sets/member_range.h"
#include "sorted_sets/sorted_set_families.h"
#include "sorted_sets/sorted_set_tools.h"

namespace kindred {
namespace {

template <MemberRange::By kBy>
void Zcount(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const MemberRange range(kBy, args[2], args[3]);
  std::optional<SortedSet> set = ReadSortedSet(keys[0]);
  reply.Integer(set.has_value() ? static_cast<int64_t>(range.RanksIn(*set).size()) : 0);
}

template <MemberRange::By kBy>
void Zremrange(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const MemberRange range(kBy, args[2], args[3]);
  std::optional<SortedSet> set = FindSortedSet(keys[0]);
  if (!set.has_value()) return reply.Integer(0);
  const RankRange ranks = range.RanksIn(*set);
  EraseFromSortedSet(keys[0], *set, ranks, keys.call().row->name);
  reply.Integer(static_cast<int64_t>(ranks.size()));
}

constexpr CommandRow kRangeCountRows[] = {
    {.name = "zcount",
     .arity = 4,
     .flags = kFlagReadonly | kFlagFast | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<Zcount<MemberRange::By::kScore>>,
     .summary = "Tells how many scores lie between two bounds.",
     .since = "2.0.0",
     .group = "sorted-set",
     .complexity = "O(log(N)) for a sorted set of N members",
     .arguments = "key min:double max:double"},
    {.name = "zlexcount",
     .arity = 4,
     .flags = kFlagReadonly | kFlagFast | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<Zcount<MemberRange::By::kLex>>,
     .summary = "Tells how many members sort between two names.",
     .since = "2.8.9",
     .group = "sorted-set",
     .complexity = "O(log(N)) for a sorted set of N members",
     .arguments = "key min max"},
    {.name = "zremrangebyrank",
     .arity = 4,
     .flags = kFlagWrite | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyDelete,
     .kind = RowKind::kWrite,
     .run = Run<Zremrange<MemberRange::By::kRank>>,
     .summary = "Removes the members in a range of indexes.",
     .since = "2.0.0",
     .group = "sorted-set",
     .complexity = "O(M*log(N)) for M members in a sorted set of N",
     .arguments = "key start:integer stop:integer"},
    {.name = "zremrangebyscore",
     .arity = 4,
     .flags = kFlagWrite | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyDelete,
     .kind = RowKind::kWrite,
     .run = Run<Zremrange<MemberRange::By::kScore>>,
     .summary = "Removes the members in a range of scores.",
     .since = "1.2.0",
     .group = "sorted-set",
     .complexity = "O(M*log(N)) for M members in a sorted set of N",
     .arguments = "key min:double max:double"},
    {.name = "zremrangebylex",
     .arity = 4,
     .flags = kFlagWrite | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyDelete,
     .kind = RowKind::kWrite,
     .run = Run<Zremrange<MemberRange::By::kLex>>,
     .summary = "Deletes members that sort between two names.",
     .since = "2.8.9",
     .group = "sorted-set",
     .complexity = "O(M*log(N)) for M members in a sorted set of N",
     .arguments = "key min max"},
};

}  // namespace

std::span<const CommandRow> SortedSetRangeCountCommands() { return kRangeCountRows; }

}  // namespace kindred
