#include <string>

#include "command/handler_tools.h"
#include "strings/edit_string.h"
#include "strings/set_options.h"
#include "strings/string_families.h"

namespace kindred {
namespace {

void Get(const ValueView* value, Args, const Call& call, ReplyWriter& reply) {
  CountLookup(value, call);
  if (ExpectString(value, reply)) ReplyValue(value, reply);
}

// One part of it; what is not a string is nil here, not an error.
void Mget(const ValueView* value, Args, const Call& call, ReplyWriter& reply) {
  CountLookup(value, call);
  const bool is_string = value != nullptr && value->kind == Kind::kString;
  ReplyValue(is_string ? value : nullptr, reply);
}

void Strlen(const ValueView* value, Args, const Call& call, ReplyWriter& reply) {
  CountLookup(value, call);
  if (!ExpectString(value, reply)) return;
  reply.Integer(value == nullptr ? 0 : static_cast<int64_t>(value->payload.size()));
}

Change Getset(const ValueView* value, Args args, const Call& call, ReplyWriter& reply) {
  CountLookup(value, call);
  if (!ExpectString(value, reply)) return Change::None();
  if (!ExpectLength(args[2].size(), call, reply)) return Change::None();
  ReplyValue(value, reply);
  return PutString(args[2], kNever, call);
}

Change Getdel(const ValueView* value, Args, const Call& call, ReplyWriter& reply) {
  CountLookup(value, call);
  if (!ExpectString(value, reply)) return Change::None();
  ReplyValue(value, reply);
  return value == nullptr ? Change::None() : Change::Delete();
}

Change Getex(const ValueView* value, Args args, const Call& call, ReplyWriter& reply) {
  SetOptions options;
  if (!ParseGetexOptions(args.subspan(2), &options)) {
    reply.Error(kSyntax);
    return Change::None();
  }
  CountLookup(value, call);
  // Redis looks at the time only once it has found the key.
  if (value == nullptr) {
    reply.Nil();
    return Change::None();
  }
  if (!ExpectString(value, reply)) return Change::None();
  uint64_t expires_ms = options.persist ? kNever : value->expires_ms;
  if (options.expiry.form != ExpiryForm::kNone &&
      !ExpectExpiry(options.expiry, "getex", call, &expires_ms, reply)) {
    return Change::None();
  }
  ReplyValue(value, reply);
  if (expires_ms == value->expires_ms) return Change::None();
  const bool is_over = expires_ms != kNever && expires_ms <= call.now_ms;
  return is_over ? Change::Delete() : Change::Expire(*value, expires_ms);
}

Change Append(const ValueView* value, Args args, const Call& call, ReplyWriter& reply) {
  if (!ExpectString(value, reply)) return Change::None();
  const ValueView old = value != nullptr ? *value : ValueView{};
  const size_t bytes = old.payload.size() + args[2].size();
  if (!ExpectLength(bytes, call, reply)) return Change::None();
  reply.Integer(static_cast<int64_t>(bytes));
  return EditString(value, old.payload.size(), args[2]);
}

constexpr CommandRow kStringRows[] = {
    {.name = "get",
     .arity = 2,
     .flags = kFlagReadonly | kFlagFast,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .read = Get,
     .summary = "Reads a string, or nil if the key is missing.",
     .since = "1.0.0",
     .group = "string",
     .complexity = "O(1)",
     .arguments = "key"},
    {.name = "mget",
     .arity = -2,
     .flags = kFlagReadonly | kFlagFast,
     .acl = kAclString,
     .keys = kAllKeys,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .join = Join::kArray,
     .read = Mget,
     .summary = "Reads several strings.",
     .since = "1.0.0",
     .group = "string",
     .complexity = "O(N) for N keys",
     .arguments = "key...",
     .tips = "request_policy:multi_shard"},
    {.name = "strlen",
     .arity = 2,
     .flags = kFlagReadonly | kFlagFast,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly,
     .kind = RowKind::kRead,
     .read = Strlen,
     .summary = "Tells how many bytes a string has.",
     .since = "2.2.0",
     .group = "string",
     .complexity = "O(1)",
     .arguments = "key"},
    {.name = "getset",
     .arity = 3,
     .flags = kFlagWrite | kFlagDenyOom | kFlagFast,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyUpdate,
     .kind = RowKind::kWrite,
     .write = Getset,
     .event = "set",
     .summary = "Replaces a string, and replies with the old one.",
     .since = "1.0.0",
     .group = "string",
     .complexity = "O(1)",
     .arguments = "key value",
     .deprecated_since = "6.2.0",
     .replaced_by = "`SET` with the `!GET` argument"},
    {.name = "getdel",
     .arity = 2,
     .flags = kFlagWrite | kFlagFast,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyDelete,
     .kind = RowKind::kWrite,
     .write = Getdel,
     .summary = "Reads a string and removes it in one step.",
     .since = "6.2.0",
     .group = "string",
     .complexity = "O(1)",
     .arguments = "key"},
    {.name = "getex",
     .arity = -2,
     .flags = kFlagWrite | kFlagFast,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyUpdate,
     .kind = RowKind::kWrite,
     .write = Getex,
     .summary = "Reads a string and changes when it expires.",
     .since = "6.2.0",
     .group = "string",
     .complexity = "O(1)",
     .arguments = "key [expiration=EX seconds|PX milliseconds|EXAT unix-time-seconds|"
                  "PXAT unix-time-milliseconds|PERSIST]",
     .key_notes = "Setting the expiry time counts as a write"},
    {.name = "append",
     .arity = 3,
     .flags = kFlagWrite | kFlagDenyOom | kFlagFast,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyInsert,
     .kind = RowKind::kWrite,
     .write = Append,
     .summary = "Adds bytes at the end of a string, and tells its new length.",
     .since = "2.0.0",
     .group = "string",
     .complexity = "Up to O(N) for a resulting string of N bytes",
     .arguments = "key value"},
};

}  // namespace

std::span<const CommandRow> StringCommands() { return kStringRows; }

}  // namespace kindred
