#include <algorithm>
#include <optional>

#include "command/handler_tools.h"
#include "sorted_sets/sorted_set_families.h"
#include "sorted_sets/sorted_set_tools.h"

namespace kindred {
namespace {

// Pops take members in this order.
constexpr Tree::Order kMinFirst = Tree::Order::kAscending;
constexpr Tree::Order kMaxFirst = Tree::Order::kDescending;

// REQUIRES: count <= set.size()
void Pop(CommandKey& key, SortedSet& set, Tree::Order order, uint64_t count,
         SortedSet::Visit visit) {
  const uint64_t from = order == kMinFirst ? 0 : set.size() - count;
  set.Scan(from, from + count, order, visit);
  EraseFromSortedSet(key, set, {from, from + count}, order == kMinFirst ? "zpopmin" : "zpopmax");
}

// Null: none of them exists.
CommandKey* FirstSortedSetKey(CommandKeys& keys) {
  for (size_t i = 0; i < keys.size(); ++i) {
    if (keys[i].Find(Kind::kSortedSet) != nullptr) return &keys[i];
  }
  return nullptr;
}

template <Tree::Order kOrder>
void Zpop(CommandKeys& keys, Args args, ReplyWriter& reply) {
  if (args.size() > 3) Fail(kSyntax);
  const bool has_count = args.size() == 3;
  const uint64_t wanted = has_count ? CountArgument(args[2]) : 1;
  std::optional<SortedSet> set = FindSortedSet(keys[0]);
  if (!set.has_value()) return reply.Array(0);
  const uint64_t count = std::min(wanted, set->size());
  const auto shape = has_count ? ScoredReply::ShapeOf(true, reply) : ScoredReply::Shape::kFlat;
  Pop(keys[0], *set, kOrder, count, ScoredReply(count, shape, reply));
}

template <Tree::Order kOrder>
void Bzpop(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const uint64_t timeout_ms = TimeoutArgument(args.back(), keys.call());
  CommandKey* const key = FirstSortedSetKey(keys);
  if (key == nullptr) {
    if (!keys.Block({timeout_ms}, reply)) reply.NilArray();
    return;
  }
  SortedSet set(*key->Find(Kind::kSortedSet));
  Pop(*key, set, kOrder, 1, [&](std::string_view member, double score) {
    reply.Array(3);
    reply.Bulk(key->name());
    reply.Bulk(member);
    reply.Double(score);
  });
}

struct MultiPop {
  Tree::Order order = kMinFirst;
  uint64_t count = 1;
};

uint64_t PositiveArgument(std::string_view text, std::string_view error) {
  const uint64_t number = CountArgument(text, error);
  if (number == 0) Fail(error);
  return number;
}

// `words`: numkeys key... MIN|MAX [COUNT count]
MultiPop ParseMultiPop(Args words) {
  const uint64_t key_count = PositiveArgument(words[0], "ERR numkeys should be greater than 0");
  if (key_count >= words.size() - 1) Fail(kSyntax);
  const Args rest = words.subspan(1 + key_count);
  if (!SameWord(rest[0], "min") && !SameWord(rest[0], "max")) Fail(kSyntax);
  MultiPop pop = {.order = SameWord(rest[0], "min") ? kMinFirst : kMaxFirst};
  if (rest.size() == 1) return pop;
  if (rest.size() == 2 || !SameWord(rest[1], "count")) Fail(kSyntax);
  pop.count = PositiveArgument(rest[2], "ERR count should be greater than 0");
  if (rest.size() > 3) Fail(kSyntax);
  return pop;
}

// False: no key exists, and no reply is written.
bool PopFromFirstKey(CommandKeys& keys, const MultiPop& pop, ReplyWriter& reply) {
  CommandKey* const key = FirstSortedSetKey(keys);
  if (key == nullptr) return false;
  SortedSet set(*key->Find(Kind::kSortedSet));
  const uint64_t count = std::min(pop.count, set.size());
  reply.Array(2);
  reply.Bulk(key->name());
  Pop(*key, set, pop.order, count, ScoredReply(count, ScoredReply::Shape::kPairs, reply));
  return true;
}

void Zmpop(CommandKeys& keys, Args args, ReplyWriter& reply) {
  if (!PopFromFirstKey(keys, ParseMultiPop(args.subspan(1)), reply)) reply.NilArray();
}

void Bzmpop(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const MultiPop pop = ParseMultiPop(args.subspan(2));
  const uint64_t timeout_ms = TimeoutArgument(args[1], keys.call());
  if (!PopFromFirstKey(keys, pop, reply) && !keys.Block({timeout_ms}, reply)) reply.NilArray();
}

KeyRange ZmpopKeys(Args args) { return CountedKeys(args, 1); }
KeyRange BzmpopKeys(Args args) { return CountedKeys(args, 2); }

constexpr CommandRow kPopRows[] = {
    {.name = "zpopmin",
     .arity = -2,
     .flags = kFlagWrite | kFlagFast | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
     .kind = RowKind::kWrite,
     .run = Run<Zpop<kMinFirst>>,
     .summary = "Takes members off the low end of a sorted set.",
     .since = "5.0.0",
     .group = "sorted-set",
     .complexity = "O(M*log(N)) for M members in a sorted set of N",
     .arguments = "key [count]"},
    {.name = "zpopmax",
     .arity = -2,
     .flags = kFlagWrite | kFlagFast | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
     .kind = RowKind::kWrite,
     .run = Run<Zpop<kMaxFirst>>,
     .summary = "Takes members off the high end of a sorted set.",
     .since = "5.0.0",
     .group = "sorted-set",
     .complexity = "O(M*log(N)) for M members in a sorted set of N",
     .arguments = "key [count]"},
    {.name = "bzpopmin",
     .arity = -3,
     .flags = kFlagWrite | kFlagFast | kFlagBlocking | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = {1, -2, 1},
     .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
     .kind = RowKind::kManyKeys,
     .run = Run<Bzpop<kMinFirst>>,
     .summary = "Pops the lowest member of the first sorted set that exists, or waits for one.",
     .since = "5.0.0",
     .group = "sorted-set",
     .complexity = "O(log(N)) for a sorted set of N members",
     .arguments = "key... timeout:double"},
    {.name = "bzpopmax",
     .arity = -3,
     .flags = kFlagWrite | kFlagFast | kFlagBlocking | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = {1, -2, 1},
     .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
     .kind = RowKind::kManyKeys,
     .run = Run<Bzpop<kMaxFirst>>,
     .summary = "Pops the highest member of the first sorted set that exists, or waits for one.",
     .since = "5.0.0",
     .group = "sorted-set",
     .complexity = "O(log(N)) for a sorted set of N members",
     .arguments = "key... timeout:double"},
    {.name = "zmpop",
     .arity = -4,
     .flags = kFlagWrite | kFlagMovableKeys | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kNoKeys,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
     .kind = RowKind::kManyKeys,
     .run = Run<Zmpop>,
     .find_keys = ZmpopKeys,
     .summary = "Pops the lowest or highest members of the first sorted set that exists.",
     .since = "7.0.0",
     .group = "sorted-set",
     .complexity = "O(M*log(N)) for M members in a sorted set of N",
     .arguments = "numkeys:integer key... where=MIN|MAX [COUNT count]"},
    {.name = "bzmpop",
     .arity = -5,
     .flags = kFlagWrite | kFlagBlocking | kFlagMovableKeys | kFlagCollection,
     .acl = kAclSortedSet,
     .keys = kNoKeys,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
     .kind = RowKind::kManyKeys,
     .run = Run<Bzmpop>,
     .find_keys = BzmpopKeys,
     .summary = "Pops the lowest or highest members of the first sorted set that exists, or waits "
                "for one.",
     .since = "7.0.0",
     .group = "sorted-set",
     .complexity = "O(M*log(N)) for M members in a sorted set of N",
     .arguments = "timeout:double numkeys:integer key... where=MIN|MAX [COUNT count]"},
};

}  // namespace

std::span<const CommandRow> SortedSetPopCommands() { return kPopRows; }

}  // namespace kindred
