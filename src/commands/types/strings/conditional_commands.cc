// DELEX and MSETEX of Redis 8.4, and DELIFEQ of Valkey 9: writes under a condition.
#include <cstdint>
#include <optional>

#include "base/hash.h"
#include "command/handler_tools.h"
#include "fmt/format.h"
#include "strings/set_options.h"
#include "strings/string_families.h"

namespace kindred {
namespace {

constexpr size_t kDigestDigits = 16;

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
  const bool wants_equal = SameWord(args[2], "ifeq") || SameWord(args[2], "ifdeq");
  if (SameWord(args[2], "ifeq") || SameWord(args[2], "ifne"))
    return DeleteIf((value->payload == args[3]) == wants_equal, reply);
  if (!SameWord(args[2], "ifdeq") && !SameWord(args[2], "ifdne"))
    return RefuseDelex("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE", reply);
  if (args[3].size() != kDigestDigits)
    return RefuseDelex("ERR must be exactly 16 hexadecimal characters", reply);
  // Redis's digest is XXH3, too.
  const bool is_equal = SameWord(args[3], fmt::format("{:016x}", Hash64(value->payload)));
  return DeleteIf(is_equal == wants_equal, reply);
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
  if (!ParseSetOptions(args.subspan(2 + pairs.size()), &options) || options.get || options.if_equal)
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
     .flags = kFlagWrite | kFlagFast | kFlagNew,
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
    {.name = "delifeq",
     .arity = 3,
     .flags = kFlagWrite | kFlagFast | kFlagNew,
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
     .flags = kFlagWrite | kFlagDenyOom | kFlagMovableKeys | kFlagNew,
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
