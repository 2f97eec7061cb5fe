#include <string>

#include "command/handler_tools.h"
#include "strings/set_options.h"
#include "strings/string_families.h"

namespace kindred {
namespace {

bool ConditionsHold(const SetOptions& options, const ValueView* value) {
  if (options.if_missing) return value == nullptr;
  if (options.if_exists) return value != nullptr;
  return !options.condition || options.condition->Holds(value);
}

Change Set(const ValueView* value, Args args, const Call& call, ReplyWriter& reply) {
  SetOptions options;
  if (!ParseSetOptions(args.subspan(3), &options)) {
    reply.Error(kSyntax);
    return Change::None();
  }
  uint64_t expires_ms = kNever;
  if (options.expiry.form != ExpiryForm::kNone &&
      !ExpectExpiry(options.expiry, "set", call, &expires_ms, reply)) {
    return Change::None();
  }
  if (options.get) CountLookup(value, call);
  if ((options.get || options.condition) && !ExpectString(value, reply)) return Change::None();
  if (options.condition && value != nullptr && !options.condition->ExpectOperand(reply))
    return Change::None();
  if (!ExpectLength(args[2].size(), call, reply)) return Change::None();

  if (options.keep_ttl && value != nullptr) expires_ms = value->expires_ms;
  const bool sets = ConditionsHold(options, value);
  if (options.get) {
    ReplyValue(value, reply);
  } else if (sets) {
    reply.Simple("OK");
  } else {
    reply.Nil();
  }
  return sets ? PutString(args[2], expires_ms, call) : Change::None();
}

bool SetIsBlind(Args args) {
  if (args.size() == 3) return true;
  SetOptions options;
  return ParseSetOptions(args.subspan(3), &options) && options.Blind();
}

// GET tells the old value, and a condition lets it be guessed.
uint32_t SetUse(Args args) {
  for (const std::string_view option : args.subspan(3)) {
    if (SameWord(option, "get") || ValueCondition::Parse(option, {}).has_value())
      return kKeyReadWrite | kKeyAccess | kKeyUpdate;
  }
  return kKeyOverwrite | kKeyUpdate;
}

bool AlwaysBlind(Args) { return true; }

Change Setnx(const ValueView* value, Args args, const Call& call, ReplyWriter& reply) {
  if (!ExpectLength(args[2].size(), call, reply)) return Change::None();
  reply.Integer(value == nullptr ? 1 : 0);
  return value == nullptr ? PutString(args[2], kNever, call) : Change::None();
}

// SETEX and PSETEX: key, time, value.
Change SetWithExpiry(const Expiry& expiry, std::string_view command, Args args, const Call& call,
                     ReplyWriter& reply) {
  uint64_t expires_ms = kNever;
  if (!ExpectExpiry(expiry, command, call, &expires_ms, reply) ||
      !ExpectLength(args[3].size(), call, reply)) {
    return Change::None();
  }
  reply.Simple("OK");
  return PutString(args[3], expires_ms, call);
}

Change Setex(const ValueView*, Args args, const Call& call, ReplyWriter& reply) {
  return SetWithExpiry({ExpiryForm::kSeconds, args[2]}, "setex", args, call, reply);
}

Change Psetex(const ValueView*, Args args, const Call& call, ReplyWriter& reply) {
  return SetWithExpiry({ExpiryForm::kMilliseconds, args[2]}, "psetex", args, call, reply);
}

// One part of it: the key and its value.
Change Mset(const ValueView*, Args args, const Call& call, ReplyWriter& reply) {
  if (!ExpectLength(args[2].size(), call, reply)) return Change::None();
  reply.Simple("OK");
  return PutString(args[2], kNever, call);
}

void Msetnx(std::span<const ValueView* const> values, Args args, const Call& call,
            ReplyWriter& reply, std::span<Change> changes) {
  for (const ValueView* value : values) {
    if (value != nullptr) return reply.Integer(0);
  }
  for (size_t i = 0; i < values.size(); ++i) {
    if (!ExpectLength(args[2 * i + 2].size(), call, reply)) return;
  }
  reply.Integer(1);
  for (size_t i = 0; i < values.size(); ++i) changes[i] = PutString(args[2 * i + 2], kNever, call);
}

bool ExpectPairs(std::string_view command, Args args, ReplyWriter& reply) {
  if (args.size() % 2 == 1) return true;
  reply.Error(WrongArity(command));
  return false;
}

bool CheckMset(Args args, ReplyWriter& reply) { return ExpectPairs("mset", args, reply); }
bool CheckMsetnx(Args args, ReplyWriter& reply) { return ExpectPairs("msetnx", args, reply); }

constexpr CommandRow kStringSetRows[] = {
    {.name = "set",
     .arity = -3,
     .flags = kFlagWrite | kFlagDenyOom,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyUpdate | kKeyVariable,
     .kind = RowKind::kWrite,
     .write = Set,
     .blind = SetIsBlind,
     .key_use_of = SetUse,
     .summary =
         "Writes a string over whatever the key holds, optionally with a condition or a TTL.",
     .since = "1.0.0",
     .group = "string",
     .complexity = "O(1)",
     .arguments = "key value [condition=NX|XX|IFEQ comparison-value|IFNE ifne-value|"
                  "IFDEQ ifdeq-digest|IFDNE ifdne-digest] [GET] "
                  "[expiration=EX seconds|PX milliseconds|EXAT unix-time-seconds|"
                  "PXAT unix-time-milliseconds|KEEPTTL]",
     .key_notes = "With `GET`, the old value is read too"},
    {.name = "setnx",
     .arity = 3,
     .flags = kFlagWrite | kFlagDenyOom | kFlagFast,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyOverwrite | kKeyInsert,
     .kind = RowKind::kWrite,
     .write = Setnx,
     .event = "set",
     .summary = "Writes a string unless the key is present.",
     .since = "1.0.0",
     .group = "string",
     .complexity = "O(1)",
     .arguments = "key value",
     .deprecated_since = "2.6.12",
     .replaced_by = "`SET` with the `NX` argument"},
    {.name = "setex",
     .arity = 4,
     .flags = kFlagWrite | kFlagDenyOom,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyOverwrite | kKeyUpdate,
     .kind = RowKind::kWrite,
     .write = Setex,
     .blind = AlwaysBlind,
     .event = "set",
     .summary = "Writes a string that expires after some seconds.",
     .since = "2.0.0",
     .group = "string",
     .complexity = "O(1)",
     .arguments = "key seconds value",
     .deprecated_since = "2.6.12",
     .replaced_by = "`SET` with the `EX` argument"},
    {.name = "psetex",
     .arity = 4,
     .flags = kFlagWrite | kFlagDenyOom,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyOverwrite | kKeyUpdate,
     .kind = RowKind::kWrite,
     .write = Psetex,
     .blind = AlwaysBlind,
     .event = "set",
     .summary = "Writes a string that expires after some milliseconds.",
     .since = "2.6.0",
     .group = "string",
     .complexity = "O(1)",
     .arguments = "key milliseconds value",
     .deprecated_since = "2.6.12",
     .replaced_by = "`SET` with the `PX` argument"},
    {.name = "mset",
     .arity = -3,
     .flags = kFlagWrite | kFlagDenyOom,
     .acl = kAclString,
     .keys = kKeyValuePairs,
     .key_use = kKeyOverwrite | kKeyUpdate,
     .kind = RowKind::kWrite,
     .join = Join::kAllOk,
     .write = Mset,
     .blind = AlwaysBlind,
     .check = CheckMset,
     .event = "set",
     .summary = "Writes several strings.",
     .since = "1.0.1",
     .group = "string",
     .complexity = "O(N) for N keys",
     .arguments = "data={key value}...",
     .tips = "request_policy:multi_shard response_policy:all_succeeded"},
    {.name = "msetnx",
     .arity = -3,
     .flags = kFlagWrite | kFlagDenyOom,
     .acl = kAclString,
     .keys = kKeyValuePairs,
     .key_use = kKeyOverwrite | kKeyInsert,
     .kind = RowKind::kManyKeys,
     .many = Msetnx,
     .check = CheckMsetnx,
     .event = "set",
     .summary = "Writes several strings, or none if any of the keys is present.",
     .since = "1.0.1",
     .group = "string",
     .complexity = "O(N) for N keys",
     .arguments = "data={key value}..."},
};

}  // namespace

std::span<const CommandRow> StringSetCommands() { return kStringSetRows; }

}  // namespace kindred
