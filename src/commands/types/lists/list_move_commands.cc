// Commands that move an element from one list to another, or to the other end of the same.
#include <string>

#include "collection/arguments.h"
#include "lists/list_ends.h"
#include "lists/list_families.h"

namespace kindred {
namespace {

struct ListMove {
  List::End from = List::End::kRight;
  List::End to = List::End::kLeft;
};

ListMove ParseListMove(Args args) { return {ListEndArgument(args[3]), ListEndArgument(args[4])}; }

// False: the source does not exist, and there is no reply yet.
bool TryListMove(CommandKeys& keys, ListMove move, ReplyWriter& reply) {
  Collection* const found = keys[0].Find(Kind::kList);
  if (found == nullptr) return false;
  List source(*found);
  const std::string element(source.At(move.from == List::End::kLeft ? 0 : source.size() - 1));
  const std::string_view pushed[] = {element};
  // The push comes first, so a list of one element that is rotated is never empty.
  PushToList(keys[1], move.to, pushed);
  DropFromList(keys[0], source, move.from, 1);
  reply.Bulk(element);
  return true;
}

void ListMoveOrBlock(CommandKeys& keys, ListMove move, std::string_view timeout,
                     ReplyWriter& reply) {
  const uint64_t timeout_ms = TimeoutArgument(timeout, keys.call());
  if (!TryListMove(keys, move, reply) && !keys.Block({timeout_ms}, reply)) reply.Nil();
}

void Lmove(CommandKeys& keys, Args args, ReplyWriter& reply) {
  if (!TryListMove(keys, ParseListMove(args), reply)) reply.Nil();
}

void Rpoplpush(CommandKeys& keys, Args, ReplyWriter& reply) {
  if (!TryListMove(keys, ListMove(), reply)) reply.Nil();
}

void Blmove(CommandKeys& keys, Args args, ReplyWriter& reply) {
  ListMoveOrBlock(keys, ParseListMove(args), args[5], reply);
}

void Brpoplpush(CommandKeys& keys, Args args, ReplyWriter& reply) {
  ListMoveOrBlock(keys, ListMove(), args[3], reply);
}

constexpr CommandRow kListMoveRows[] = {
    {.name = "lmove",
     .arity = 5,
     .flags = kFlagWrite | kFlagDenyOom | kFlagCollection,
     .acl = kAclList,
     .keys = {1, 2, 1},
     .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
     .rest_use = kKeyReadWrite | kKeyInsert,
     .kind = RowKind::kManyKeys,
     .run = Run<Lmove>,
     .summary = "Pops from either end of a source list and pushes at either end of a destination.",
     .since = "6.2.0",
     .group = "list",
     .complexity = "O(1)",
     .arguments = "source:key destination:key wherefrom=<LEFT|RIGHT> whereto=<LEFT|RIGHT>"},
    {.name = "rpoplpush",
     .arity = 3,
     .flags = kFlagWrite | kFlagDenyOom | kFlagCollection,
     .acl = kAclList,
     .keys = {1, 2, 1},
     .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
     .rest_use = kKeyReadWrite | kKeyInsert,
     .kind = RowKind::kManyKeys,
     .run = Run<Rpoplpush>,
     .summary =
         "Moves an element from the tail of one list to the head of another, and returns it.",
     .since = "1.2.0",
     .group = "list",
     .complexity = "O(1)",
     .arguments = "source:key destination:key",
     .deprecated_since = "6.2.0",
     .replaced_by = "`LMOVE` with the `RIGHT` and `LEFT` arguments"},
    {.name = "blmove",
     .arity = 6,
     .flags = kFlagWrite | kFlagDenyOom | kFlagBlocking | kFlagCollection,
     .acl = kAclList,
     .keys = {1, 2, 1},
     .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
     .rest_use = kKeyReadWrite | kKeyInsert,
     .kind = RowKind::kManyKeys,
     .run = Run<Blmove>,
     .summary = "Like LMOVE, but waits for an element if the source has none.",
     .since = "6.2.0",
     .group = "list",
     .complexity = "O(1)",
     .arguments =
         "source:key destination:key wherefrom=<LEFT|RIGHT> whereto=<LEFT|RIGHT> timeout:double"},
    {.name = "brpoplpush",
     .arity = 4,
     .flags = kFlagWrite | kFlagDenyOom | kFlagBlocking | kFlagCollection,
     .acl = kAclList,
     .keys = {1, 2, 1},
     .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
     .rest_use = kKeyReadWrite | kKeyInsert,
     .kind = RowKind::kManyKeys,
     .run = Run<Brpoplpush>,
     .summary = "Like RPOPLPUSH, but waits for an element if the source has none.",
     .since = "2.2.0",
     .group = "list",
     .complexity = "O(1)",
     .arguments = "source:key destination:key timeout:double",
     .deprecated_since = "6.2.0",
     .replaced_by = "`BLMOVE` with the `RIGHT` and `LEFT` arguments"},
};

}  // namespace

std::span<const CommandRow> ListMoveCommands() { return kListMoveRows; }

}  // namespace kindred
