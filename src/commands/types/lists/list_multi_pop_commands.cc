// Commands that pop from the first of several lists that exists.
#include "collection/arguments.h"
#include "command/handler_tools.h"
#include "lists/list_ends.h"
#include "lists/list_families.h"

namespace kindred {
namespace {

constexpr std::string_view kLmpopNumkeys = "ERR numkeys should be greater than 0";
constexpr std::string_view kLmpopCount = "ERR count should be greater than 0";

struct ListPop {
  List::End end = List::End::kLeft;
  uint64_t count = 0;  // 0: one element, which is not put in an array
};

uint64_t AtLeastOne(std::string_view text, std::string_view error) {
  const uint64_t number = CountArgument(text, error);
  if (number == 0) Fail(error);
  return number;
}

// words := numkeys key... (LEFT | RIGHT) [COUNT count]
ListPop ParseListPop(Args words) {
  const uint64_t numkeys = AtLeastOne(words[0], kLmpopNumkeys);
  if (numkeys + 1 >= words.size()) Fail(kSyntax);
  const Args rest = words.subspan(numkeys + 1);
  const List::End end = ListEndArgument(rest[0]);
  if (rest.size() == 1) return {end, 1};
  if (rest.size() == 2 || !SameWord(rest[1], "count")) Fail(kSyntax);
  const uint64_t count = AtLeastOne(rest[2], kLmpopCount);
  if (rest.size() > 3) Fail(kSyntax);
  return {end, count};
}

// False: none of the keys exists, and there is no reply yet.
bool TryListPop(CommandKeys& keys, ListPop pop, ReplyWriter& reply) {
  for (size_t i = 0; i < keys.size(); ++i) {
    Collection* const found = keys[i].Find(Kind::kList);
    if (found == nullptr) continue;
    List list(*found);
    reply.Array(2);
    reply.Bulk(keys[i].name());
    if (pop.count == 0) {
      PopFromList(keys[i], list, pop.end, reply);
    } else {
      PopManyFromList(keys[i], list, pop.end, pop.count, reply);
    }
    return true;
  }
  return false;
}

void ListPopOrBlock(CommandKeys& keys, ListPop pop, std::string_view timeout, ReplyWriter& reply) {
  const uint64_t timeout_ms = TimeoutArgument(timeout, keys.call());
  if (!TryListPop(keys, pop, reply) && !keys.Block({timeout_ms}, reply)) reply.NilArray();
}

void Lmpop(CommandKeys& keys, Args args, ReplyWriter& reply) {
  if (!TryListPop(keys, ParseListPop(args.subspan(1)), reply)) reply.NilArray();
}

void Blmpop(CommandKeys& keys, Args args, ReplyWriter& reply) {
  ListPopOrBlock(keys, ParseListPop(args.subspan(2)), args[1], reply);
}

template <List::End kEnd>
void BlockingPop(CommandKeys& keys, Args args, ReplyWriter& reply) {
  ListPopOrBlock(keys, {.end = kEnd}, args.back(), reply);
}

constexpr CommandRow kListMultiPopRows[] = {
    {.name = "lmpop",
     .arity = -4,
     .flags = kFlagWrite | kFlagMovableKeys | kFlagCollection,
     .acl = kAclList,
     .keys = {.first = 2, .last = -1, .step = 1, .count_at = 1},
     .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
     .kind = RowKind::kManyKeys,
     .run = Run<Lmpop>,
     .summary = "Removes elements from the first of several lists that has any, and returns them.",
     .since = "7.0.0",
     .group = "list",
     .complexity = "O(N + M) for N keys and M elements",
     .arguments = "numkeys:integer key... where=<LEFT|RIGHT> [COUNT count]"},
    {.name = "blmpop",
     .arity = -5,
     .flags = kFlagWrite | kFlagBlocking | kFlagMovableKeys | kFlagCollection,
     .acl = kAclList,
     .keys = kCountedKeys,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
     .kind = RowKind::kManyKeys,
     .run = Run<Blmpop>,
     .summary = "Like LMPOP, but waits for an element if no list has one.",
     .since = "7.0.0",
     .group = "list",
     .complexity = "O(N + M) for N keys and M elements",
     .arguments = "timeout:double numkeys:integer key... where=<LEFT|RIGHT> [COUNT count]"},
    {.name = "blpop",
     .arity = -3,
     .flags = kFlagWrite | kFlagBlocking | kFlagCollection,
     .acl = kAclList,
     .keys = {1, -2, 1},
     .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
     .kind = RowKind::kManyKeys,
     .run = Run<BlockingPop<List::End::kLeft>>,
     .summary = "Removes the head of the first of several lists that has one, and returns it. "
                "Waits if none has.",
     .since = "2.0.0",
     .group = "list",
     .complexity = "O(N) for N keys",
     .arguments = "key... timeout:double"},
    {.name = "brpop",
     .arity = -3,
     .flags = kFlagWrite | kFlagBlocking | kFlagCollection,
     .acl = kAclList,
     .keys = {1, -2, 1},
     .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
     .kind = RowKind::kManyKeys,
     .run = Run<BlockingPop<List::End::kRight>>,
     .summary = "Removes the tail of the first of several lists that has one, and returns it. "
                "Waits if none has.",
     .since = "2.0.0",
     .group = "list",
     .complexity = "O(N) for N keys",
     .arguments = "key... timeout:double"},
};

}  // namespace

std::span<const CommandRow> ListMultiPopCommands() { return kListMultiPopRows; }

}  // namespace kindred
