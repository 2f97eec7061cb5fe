// Commands that name the elements of a list by their indexes.
#include <optional>

#include "collection/arguments.h"
#include "collection/command_keys.h"
#include "lists/list.h"
#include "lists/list_families.h"
#include "resp/errors.h"

namespace kindred {
namespace {

constexpr std::string_view kListIndexRange = "ERR index out of range";

// If LTRIM removes at least this many elements, and more than it keeps, it makes a new list of
// those that stay. Then it does not have to read the pages of the others.
constexpr uint64_t kTrimByCopyMin = 4096;

// Nothing: the list has no such element.
std::optional<uint64_t> RankOfIndex(std::string_view text, const List& list) {
  const auto size = static_cast<int64_t>(list.size());
  const int64_t index = IntegerArgument(text);
  if (index < -size || index >= size) return std::nullopt;
  return static_cast<uint64_t>(index < 0 ? index + size : index);
}

void Llen(CommandKeys& keys, Args, ReplyWriter& reply) {
  Collection* const found = keys[0].Read(Kind::kList);
  reply.Integer(found != nullptr ? static_cast<int64_t>(List(*found).size()) : 0);
}

void Lindex(CommandKeys& keys, Args args, ReplyWriter& reply) {
  Collection* const found = keys[0].Read(Kind::kList);
  if (found == nullptr) return reply.Nil();
  List list(*found);
  const std::optional<uint64_t> rank = RankOfIndex(args[2], list);
  if (!rank.has_value()) return reply.Nil();
  reply.Bulk(list.At(*rank));
}

void Lset(CommandKeys& keys, Args args, ReplyWriter& reply) {
  Collection* const found = keys[0].Find(Kind::kList);
  if (found == nullptr) Fail(kNoSuchKey);
  List list(*found);
  const std::optional<uint64_t> rank = RankOfIndex(args[2], list);
  if (!rank.has_value()) Fail(kListIndexRange);
  list.Replace(*rank, args[3]);
  keys[0].Notify('l', "lset");
  reply.Simple("OK");
}

void Lrange(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const int64_t start = IntegerArgument(args[2]);
  const int64_t stop = IntegerArgument(args[3]);
  Collection* const found = keys[0].Read(Kind::kList);
  if (found == nullptr) return reply.Array(0);
  List list(*found);
  const RankRange ranks = RanksOf(start, stop, list.size());
  reply.Array(ranks.size());
  list.Scan(ranks.from, ranks.to, Tree::Order::kAscending,
            [&](std::string_view element) { reply.Bulk(element); });
}

void KeepOnly(CommandKey& key, List& list, RankRange kept, const Call& call) {
  if (kept.size() == 0) return key.Delete();
  const uint64_t removed = list.size() - kept.size();
  const bool is_cheap = kept.size() <= call.pruned_pages_max;
  if (removed >= kTrimByCopyMin && removed > kept.size() && is_cheap) {
    List copy(key.Replace(Kind::kList, key.value()->expires_ms));
    return list.Scan(kept.from, kept.to, Tree::Order::kAscending,
                     [&](std::string_view element) { copy.Push(List::End::kRight, element); });
  }
  list.Trim(kept.to, list.size());
  list.Trim(0, kept.from);
}

void Ltrim(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const int64_t start = IntegerArgument(args[2]);
  const int64_t stop = IntegerArgument(args[3]);
  if (Collection* const found = keys[0].Find(Kind::kList)) {
    List list(*found);
    KeepOnly(keys[0], list, RanksOf(start, stop, list.size()), keys.call());
    keys[0].Notify('l', "ltrim");
  }
  reply.Simple("OK");
}

constexpr CommandRow kListIndexRows[] = {
    {.name = "llen",
     .arity = 2,
     .flags = kFlagReadonly | kFlagFast | kFlagCollection,
     .acl = kAclList,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly,
     .kind = RowKind::kRead,
     .run = Run<Llen>,
     .summary = "Returns how many elements a list has.",
     .since = "1.0.0",
     .group = "list",
     .complexity = "O(1)",
     .arguments = "key"},
    {.name = "lindex",
     .arity = 3,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclList,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<Lindex>,
     .summary = "Returns the element at an index of a list.",
     .since = "1.0.0",
     .group = "list",
     .complexity = "O(log N) for a list of N elements",
     .arguments = "key index:integer"},
    {.name = "lset",
     .arity = 4,
     .flags = kFlagWrite | kFlagDenyOom | kFlagCollection,
     .acl = kAclList,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyUpdate,
     .kind = RowKind::kWrite,
     .run = Run<Lset>,
     .summary = "Replaces the element at an index of a list.",
     .since = "1.0.0",
     .group = "list",
     .complexity = "O(log N) for a list of N elements",
     .arguments = "key index:integer element"},
    {.name = "lrange",
     .arity = 4,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclList,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<Lrange>,
     .summary = "Returns the elements of a list between two indexes.",
     .since = "1.0.0",
     .group = "list",
     .complexity = "O(log N + M) for M of N elements",
     .arguments = "key start:integer stop:integer"},
    {.name = "ltrim",
     .arity = 4,
     .flags = kFlagWrite | kFlagCollection,
     .acl = kAclList,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyDelete,
     .kind = RowKind::kWrite,
     .run = Run<Ltrim>,
     .summary = "Keeps only the elements of a list between two indexes.",
     .since = "1.0.0",
     .group = "list",
     .complexity = "O(log N + M) to remove M of N elements",
     .arguments = "key start:integer stop:integer"},
};

}  // namespace

std::span<const CommandRow> ListIndexCommands() { return kListIndexRows; }

}  // namespace kindred
