// Commands that push to, or pop from, one list.
#include "collection/arguments.h"
#include "lists/list_ends.h"
#include "lists/list_families.h"
#include "resp/errors.h"

namespace kindred {
namespace {

template <List::End kEnd>
void Push(CommandKeys& keys, Args args, ReplyWriter& reply) {
  reply.Integer(static_cast<int64_t>(PushToList(keys[0], kEnd, args.subspan(2))));
}

template <List::End kEnd>
void PushIfExists(CommandKeys& keys, Args args, ReplyWriter& reply) {
  if (keys[0].Find(Kind::kList) == nullptr) return reply.Integer(0);
  Push<kEnd>(keys, args, reply);
}

template <List::End kEnd>
void Pop(CommandKeys& keys, Args args, ReplyWriter& reply) {
  if (args.size() > 3) Fail(WrongArity(keys.call().row->name));
  const bool has_count = args.size() == 3;
  const uint64_t count = has_count ? CountArgument(args[2]) : 1;
  Collection* const found = keys[0].Find(Kind::kList);
  if (found == nullptr) return has_count ? reply.NilArray() : reply.Nil();
  List list(*found);
  if (has_count) return PopManyFromList(keys[0], list, kEnd, count, reply);
  PopFromList(keys[0], list, kEnd, reply);
}

constexpr CommandRow kListPushRows[] = {
    {.name = "lpush",
     .arity = -3,
     .flags = kFlagWrite | kFlagDenyOom | kFlagFast | kFlagCollection | kFlagHandsOver,
     .acl = kAclList,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyInsert,
     .kind = RowKind::kWrite,
     .run = Run<Push<List::End::kLeft>>,
     .summary = "Adds elements at the head of a list, which is created if needed.",
     .since = "1.0.0",
     .group = "list",
     .complexity = "O(1) for each element",
     .arguments = "key element..."},
    {.name = "rpush",
     .arity = -3,
     .flags = kFlagWrite | kFlagDenyOom | kFlagFast | kFlagCollection | kFlagHandsOver,
     .acl = kAclList,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyInsert,
     .kind = RowKind::kWrite,
     .run = Run<Push<List::End::kRight>>,
     .summary = "Adds elements at the tail of a list, which is created if needed.",
     .since = "1.0.0",
     .group = "list",
     .complexity = "O(1) for each element",
     .arguments = "key element..."},
    {.name = "lpushx",
     .arity = -3,
     .flags = kFlagWrite | kFlagDenyOom | kFlagFast | kFlagCollection | kFlagHandsOver,
     .acl = kAclList,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyInsert,
     .kind = RowKind::kWrite,
     .run = Run<PushIfExists<List::End::kLeft>>,
     .summary = "Adds elements at the head of a list if it exists.",
     .since = "2.2.0",
     .group = "list",
     .complexity = "O(1) for each element",
     .arguments = "key element..."},
    {.name = "rpushx",
     .arity = -3,
     .flags = kFlagWrite | kFlagDenyOom | kFlagFast | kFlagCollection | kFlagHandsOver,
     .acl = kAclList,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyInsert,
     .kind = RowKind::kWrite,
     .run = Run<PushIfExists<List::End::kRight>>,
     .summary = "Adds elements at the tail of a list if it exists.",
     .since = "2.2.0",
     .group = "list",
     .complexity = "O(1) for each element",
     .arguments = "key element..."},
    {.name = "lpop",
     .arity = -2,
     .flags = kFlagWrite | kFlagFast | kFlagCollection,
     .acl = kAclList,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
     .kind = RowKind::kWrite,
     .run = Run<Pop<List::End::kLeft>>,
     .summary = "Removes elements from the head of a list and returns them.",
     .since = "1.0.0",
     .group = "list",
     .complexity = "O(1) for each element",
     .arguments = "key [count]"},
    {.name = "rpop",
     .arity = -2,
     .flags = kFlagWrite | kFlagFast | kFlagCollection,
     .acl = kAclList,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
     .kind = RowKind::kWrite,
     .run = Run<Pop<List::End::kRight>>,
     .summary = "Removes elements from the tail of a list and returns them.",
     .since = "1.0.0",
     .group = "list",
     .complexity = "O(1) for each element",
     .arguments = "key [count]"},
};

}  // namespace

std::span<const CommandRow> ListPushCommands() { return kListPushRows; }

}  // namespace kindred
