#include <string>

#include "command/handler_tools.h"
#include "strings/edit_string.h"
#include "strings/index_range.h"
#include "strings/string_families.h"

namespace kindred {
namespace {

Change Setrange(const ValueView* value, Args args, const Call& call, ReplyWriter& reply) {
  int64_t offset = 0;
  if (!ExpectInteger(args[2], &offset, reply)) return Change::None();
  if (offset < 0) {
    reply.Error(kOffsetRange);
    return Change::None();
  }
  if (!ExpectString(value, reply)) return Change::None();
  const ValueView old = value != nullptr ? *value : ValueView{};
  const std::string_view piece = args[3];
  if (piece.empty()) {  // It neither makes the key nor lengthens it.
    reply.Integer(static_cast<int64_t>(old.payload.size()));
    return Change::None();
  }
  // The sum cannot wrap around: an offset is less than 2^63.
  const size_t at = static_cast<size_t>(offset);
  if (!ExpectLength(at + piece.size(), call, reply)) return Change::None();
  reply.Integer(static_cast<int64_t>(std::max(old.payload.size(), at + piece.size())));
  return EditString(value, at, piece);
}

void Getrange(const ValueView* value, Args args, const Call& call, ReplyWriter& reply) {
  int64_t start = 0;
  int64_t end = 0;
  if (!ExpectInteger(args[2], &start, reply) || !ExpectInteger(args[3], &end, reply)) return;
  CountLookup(value, call);
  if (!ExpectString(value, reply)) return;
  const BytesView payload = PayloadOf(value);
  const auto range = ResolveRange(start, end, payload.size());
  if (!range || IsBackward(start, end)) {
    reply.Bulk("");
  } else {
    ReplyRange(payload, range->first, range->Count(), reply);
  }
}

constexpr std::string_view kSubstringComplexity =
    "O(N) for N returned bytes, once the value is cached";

constexpr CommandRow kStringRangeRows[] = {
    {.name = "setrange",
     .arity = 4,
     .flags = kFlagWrite | kFlagDenyOom,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyUpdate,
     .kind = RowKind::kWrite,
     .write = Setrange,
     .summary = "Writes bytes at an offset. A short string is padded with zeros.",
     .since = "2.2.0",
     .group = "string",
     .complexity = "Up to O(N) for a resulting string of N bytes",
     .arguments = "key offset:integer value"},
    {.name = "getrange",
     .arity = 4,
     .flags = kFlagReadonly,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .read = Getrange,
     .summary = "Reads the bytes between two offsets, both included.",
     .since = "2.4.0",
     .group = "string",
     .complexity = kSubstringComplexity,
     .arguments = "key start:integer end:integer"},
    {.name = "substr",
     .arity = 4,
     .flags = kFlagReadonly,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .read = Getrange,
     .summary = "The older name of GETRANGE.",
     .since = "1.0.0",
     .group = "string",
     .complexity = kSubstringComplexity,
     .arguments = "key start:integer end:integer",
     .deprecated_since = "2.0.0",
     .replaced_by = "`GETRANGE`"},
};

}  // namespace

std::span<const CommandRow> StringRangeCommands() { return kStringRangeRows; }

}  // namespace kindred
