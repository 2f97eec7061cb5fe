#include <cmath>
#include <limits>
#include <string>

#include "command/handler_tools.h"
#include "strings/string_families.h"

namespace kindred {
namespace {

constexpr int64_t kCounterMin = std::numeric_limits<int64_t>::min();

// Counting leaves the expiry as it was.
Change PutNumber(const ValueView* old, std::string text) {
  const uint64_t expires_ms = old != nullptr ? old->expires_ms : kNever;
  return Change::Put({Kind::kString, expires_ms, std::move(text)});
}

Change Add(const ValueView* value, int64_t increment, ReplyWriter& reply) {
  int64_t number = 0;
  if (!ExpectString(value, reply)) return Change::None();
  if (value != nullptr && !ExpectInteger(value->payload, &number, reply)) return Change::None();
  if (__builtin_add_overflow(number, increment, &number)) {
    reply.Error(kOverflow);
    return Change::None();
  }
  reply.Integer(number);
  return PutNumber(value, std::to_string(number));
}

Change Incr(const ValueView* value, Args, const Call&, ReplyWriter& reply) {
  return Add(value, 1, reply);
}

Change Decr(const ValueView* value, Args, const Call&, ReplyWriter& reply) {
  return Add(value, -1, reply);
}

Change Incrby(const ValueView* value, Args args, const Call&, ReplyWriter& reply) {
  int64_t increment = 0;
  if (!ExpectInteger(args[2], &increment, reply)) return Change::None();
  return Add(value, increment, reply);
}

Change Decrby(const ValueView* value, Args args, const Call&, ReplyWriter& reply) {
  int64_t decrement = 0;
  if (!ExpectInteger(args[2], &decrement, reply)) return Change::None();
  if (decrement == kCounterMin) {
    reply.Error(kDecrementOverflow);
    return Change::None();
  }
  return Add(value, -decrement, reply);
}

bool ExpectFloat(std::string_view text, long double* number, ReplyWriter& reply) {
  const std::optional<long double> parsed = ParseLongDouble(text);
  if (parsed) {
    *number = *parsed;
  } else {
    reply.Error(kNotFloat);
  }
  return parsed.has_value();
}

Change Incrbyfloat(const ValueView* value, Args args, const Call&, ReplyWriter& reply) {
  long double number = 0;
  long double increment = 0;
  if (!ExpectString(value, reply)) return Change::None();
  if (value != nullptr && !ExpectFloat(value->payload, &number, reply)) return Change::None();
  if (!ExpectFloat(args[2], &increment, reply)) return Change::None();
  number += increment;
  if (std::isnan(number) || std::isinf(number)) {
    reply.Error(kNanOrInfinity);
    return Change::None();
  }
  std::string text = FormatLongDouble(number);
  reply.Bulk(text);
  return PutNumber(value, std::move(text));
}

constexpr CommandRow kCounterRows[] = {
    {.name = "incr",
     .arity = 2,
     .flags = kFlagWrite | kFlagDenyOom | kFlagFast,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyUpdate,
     .kind = RowKind::kWrite,
     .write = Incr,
     .event = "incrby",
     .summary = "Adds 1 to a counter. A missing key counts as 0.",
     .since = "1.0.0",
     .group = "string",
     .complexity = "O(1)",
     .arguments = "key"},
    {.name = "decr",
     .arity = 2,
     .flags = kFlagWrite | kFlagDenyOom | kFlagFast,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyUpdate,
     .kind = RowKind::kWrite,
     .write = Decr,
     .event = "incrby",
     .summary = "Subtracts 1 from a counter. A missing key counts as 0.",
     .since = "1.0.0",
     .group = "string",
     .complexity = "O(1)",
     .arguments = "key"},
    {.name = "incrby",
     .arity = 3,
     .flags = kFlagWrite | kFlagDenyOom | kFlagFast,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyUpdate,
     .kind = RowKind::kWrite,
     .write = Incrby,
     .summary = "Adds an integer to a counter. A missing key counts as 0.",
     .since = "1.0.0",
     .group = "string",
     .complexity = "O(1)",
     .arguments = "key increment:integer"},
    {.name = "decrby",
     .arity = 3,
     .flags = kFlagWrite | kFlagDenyOom | kFlagFast,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyUpdate,
     .kind = RowKind::kWrite,
     .write = Decrby,
     .event = "incrby",
     .summary = "Subtracts an integer from a counter. A missing key counts as 0.",
     .since = "1.0.0",
     .group = "string",
     .complexity = "O(1)",
     .arguments = "key decrement:integer"},
    {.name = "incrbyfloat",
     .arity = 3,
     .flags = kFlagWrite | kFlagDenyOom | kFlagFast,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyUpdate,
     .kind = RowKind::kWrite,
     .write = Incrbyfloat,
     .summary = "Adds a decimal number to a counter. A missing key counts as 0.",
     .since = "2.6.0",
     .group = "string",
     .complexity = "O(1)",
     .arguments = "key increment:double"},
};

}  // namespace

std::span<const CommandRow> CounterCommands() { return kCounterRows; }

}  // namespace kindred
