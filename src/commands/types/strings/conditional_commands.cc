// Writes under a condition: DELEX and MSETEX of Redis 8.4, and DELIFEQ of Valkey 9. DIGEST gives
// what a condition compares.
#include <cstdint>
#include <optional>

#include "command/handler_tools.h"
#include "strings/set_options.h"
#include "strings/string_families.h"

namespace kindred {
namespace {

Change DeleteIf(bool holds, ReplyWriter& reply) {
  reply.Integer(holds ? 1 : 0);
  return holds ? Change::Delete() : Change::None();
}

Change RefuseDelex(std::string_view error, ReplyWriter& reply) {
  reply.Error(error);
  return Change::None();
}

// As in Redis, the condition is not looked at if the key does not exist.
Change Delex(const ValueView* value, Args args, const Call& call, ReplyWriter& reply) {
  if (args.size() == 2) return DeleteIf(value != nullptr, reply);
  if (args.size() != 4) return RefuseDelex(WrongArity("delex"), reply);
  CountLookup(value, call);
  if (value == nullptr) return DeleteIf(false, reply);
  if (value->kind != Kind::kString)
    return RefuseDelex("ERR Key should be of string type if conditions are specified", reply);
  const std::optional<ValueCondition> condition = ValueCondition::Parse(args[2], args[3]);
  if (!condition.has_value())
    return RefuseDelex("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE", reply);
  if (!condition->ExpectOperand(reply)) return Change::None();
  return DeleteIf(condition->Holds(value), reply);
}

void DigestOfString(const ValueView* value, Args, const Call& call, ReplyWriter& reply) {
  CountLookup(value, call);
  if (value == nullptr) return reply.Nil();
  if (ExpectString(value, reply)) reply.Bulk(StringDigest(value->payload));
}

uint32_t DelexUse(Args args) {
  return (args.size() == 2 ? kKeyRemove : kKeyReadWrite) | kKeyDelete;
}

Change Delifeq(const ValueView* value, Args args, const Call&, ReplyWriter& reply) {
  if (!ExpectString(value, reply)) return Change::None();
  return DeleteIf(value != nullptr && value->payload == args[2], reply);
}

bool CheckMsetex(Args args, ReplyWriter& reply) {
  const int64_t count = ParseInt64(args[1]).value_or(0);
  if (count <= 0 || count > INT32_MAX) return reply.Error("ERR invalid numkeys value"), false;
  if (static_cast<size_t>(count) <= (args.size() - 2) / 2) return true;
  return reply.Error("ERR wrong number of key-value pairs"), false;
}

void Msetex(std::span<const ValueView* const> values, Args args, const Call& call,
            ReplyWriter& reply, std::span<Change> changes) {
  const Args pairs = args.subspan(2, 2 * values.size());
  SetOptions options;
  if (!ParseSetOptions(args.subspan(2 + pairs.size()), &options) || options.get ||
      options.condition)
    return reply.Error(kSyntax);
  uint64_t expires_ms = kNever;
  if (options.expiry.form != ExpiryForm::kNone &&
      !ExpectExpiry(options.expiry, "msetex", call, &expires_ms, reply)) {
    return;
  }
  for (size_t i = 0; i < values.size(); ++i) {
    if (!ExpectLength(pairs[2 * i + 1].size(), call, reply)) return;
    if (values[i] != nullptr ? options.if_missing : options.if_exists) return reply.Integer(0);
  }
  for (size_t i = 0; i < values.size(); ++i) {
    const bool keeps = options.keep_ttl && values[i] != nullptr;
    changes[i] = PutString(pairs[2 * i + 1], keeps ? values[i]->expires_ms : expires_ms, call);
  }
  reply.Integer(1);
}

constexpr CommandRow kConditionalRows[] = {
    {.name = "delex",
     .arity = -2,
     .flags = kFlagWrite | kFlagFast | kFlagCollection,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyDelete | kKeyVariable,
     .kind = RowKind::kWrite,
     .write = Delex,
     .key_use_of = DelexUse,
     .summary = "Deletes a key if its value, or the digest of its value, meets a condition.",
     .since = "8.4.0",
     .group = "string",
     .complexity = "O(N) for a value of N bytes",
     .arguments = "key [condition=IFEQ ifeq-value|IFNE ifne-value|IFDEQ ifdeq-digest|"
                  "IFDNE ifdne-digest]"},
    {.name = "digest",
     .arity = 2,
     .flags = kFlagReadonly | kFlagFast,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .read = DigestOfString,
     .summary = "Returns a hash of a string, for the conditions IFDEQ and IFDNE.",
     .since = "8.4.0",
     .group = "string",
     .complexity = "O(N) for a value of N bytes",
     .arguments = "key"},
    {.name = "delifeq",
     .arity = 3,
     .flags = kFlagWrite | kFlagFast | kFlagCollection,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyRemove | kKeyDelete,
     .kind = RowKind::kWrite,
     .write = Delifeq,
     .summary = "Deletes a key if it holds the given string.",
     .since = "9.0.0",
     .group = "string",
     .complexity = "O(N) for a value of N bytes",
     .arguments = "key value"},
    {.name = "msetex",
     .arity = -4,
     .flags = kFlagWrite | kFlagDenyOom | kFlagMovableKeys | kFlagCollection,
     .acl = kAclString,
     .keys = {.first = 2, .last = -1, .step = 2, .count_at = 1},
     .key_use = kKeyOverwrite | kKeyUpdate,
     .kind = RowKind::kManyKeys,
     .many = Msetex,
     .check = CheckMsetex,
     .event = "set",
     .summary = "Writes several strings that expire together, in one step.",
     .since = "8.4.0",
     .group = "string",
     .complexity = "O(N) for N keys",
     .arguments = "numkeys:integer data={key value}... [condition=NX|XX] "
                  "[expiration=EX seconds|PX milliseconds|EXAT unix-time-seconds|"
                  "PXAT unix-time-milliseconds|KEEPTTL]",
     .tips = "request_policy:multi_shard response_policy:all_succeeded"},
};

}  // namespace

std::span<const CommandRow> ConditionalCommands() { return kConditionalRows; }

}  // namespace kindred
