#include "command/handler_tools.h"
#include "keys/key_families.h"
#include "value/type.h"

namespace kindred {
namespace {

// One part of DEL and UNLINK. The deletion is written even where nothing lives: a newest version
// that is dead may stand before siblings that the client's context has seen.
Change Del(const ValueView* value, Args, const Call&, ReplyWriter& reply) {
  reply.Integer(value != nullptr ? 1 : 0);
  return Change::Delete();
}

bool DeletesBlindly(Args) { return true; }

// One part of EXISTS and TOUCH: a key that is named twice counts twice. To be looked for is a use
// of it, but for kFlagNoTouch.
void Exists(const ValueView* value, Args, const Call& call, ReplyWriter& reply) {
  CountLookup(value, call);
  reply.Integer(value != nullptr ? 1 : 0);
}

void Type(const ValueView* value, Args, const Call& call, ReplyWriter& reply) {
  CountLookup(value, call);
  const ValueType* type = value == nullptr ? nullptr : TypeOf(value->kind);
  reply.Simple(type == nullptr ? "none" : type->name);
}

constexpr std::string_view kSumTips = "request_policy:multi_shard response_policy:agg_sum";

constexpr CommandRow kKeyRows[] = {
    {.name = "del",
     .arity = -2,
     .flags = kFlagWrite | kFlagNoValue,
     .acl = kAclKeyspace,
     .keys = kAllKeys,
     .key_use = kKeyRemove | kKeyDelete,
     .kind = RowKind::kWrite,
     .join = Join::kSum,
     .write = Del,
     .blind = DeletesBlindly,
     .summary = "Removes keys, and tells how many existed.",
     .since = "1.0.0",
     .group = "generic",
     .complexity = "O(1) for each key; the pages of large collections are freed in the background",
     .arguments = "key...",
     .tips = kSumTips},
    {.name = "unlink",
     .arity = -2,
     .flags = kFlagWrite | kFlagFast | kFlagNoValue,
     .acl = kAclKeyspace,
     .keys = kAllKeys,
     .key_use = kKeyRemove | kKeyDelete,
     .kind = RowKind::kWrite,
     .join = Join::kSum,
     .write = Del,
     .blind = DeletesBlindly,
     .summary = "Does the same as DEL.",
     .since = "4.0.0",
     .group = "generic",
     .complexity = "O(1) for each key, as for DEL",
     .arguments = "key...",
     .tips = kSumTips},
    {.name = "exists",
     .arity = -2,
     .flags = kFlagReadonly | kFlagFast | kFlagNoTouch | kFlagNoValue,
     .acl = kAclKeyspace,
     .keys = kAllKeys,
     .key_use = kKeyReadOnly,
     .kind = RowKind::kRead,
     .join = Join::kSum,
     .read = Exists,
     .summary = "Counts how many of the named keys are present.",
     .since = "1.0.0",
     .group = "generic",
     .complexity = "O(N) for N keys",
     .arguments = "key...",
     .tips = kSumTips},
    {.name = "touch",
     .arity = -2,
     .flags = kFlagReadonly | kFlagFast | kFlagNoValue,
     .acl = kAclKeyspace,
     .keys = kAllKeys,
     .key_use = kKeyReadOnly,
     .kind = RowKind::kRead,
     .join = Join::kSum,
     .read = Exists,
     .summary = "Marks keys as used, and counts those that are present.",
     .since = "3.2.1",
     .group = "generic",
     .complexity = "O(N) for N keys",
     .arguments = "key...",
     .tips = kSumTips},
    {.name = "type",
     .arity = 2,
     .flags = kFlagReadonly | kFlagFast | kFlagNoTouch | kFlagNoValue,
     .acl = kAclKeyspace,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly,
     .kind = RowKind::kRead,
     .read = Type,
     .summary = "Tells what a key holds: string, hash, list, set, zset, stream or none.",
     .since = "1.0.0",
     .group = "generic",
     .complexity = "O(1)",
     .arguments = "key"},
};

}  // namespace

std::span<const CommandRow> KeyCommands() { return kKeyRows; }

}  // namespace kindred
