#include <algorithm>
#include <string>
#include <vector>

#include "bitmaps/bitfield.h"
#include "bitmaps/bitmap_families.h"
#include "bitmaps/bits.h"
#include "command/handler_tools.h"
#include "strings/edit_string.h"

namespace kindred {
namespace {

using Subcommand = FieldOperation::What;

// A set answers what was there, an increment what is there now.
void Run(const FieldOperation& operation, std::string* payload, ReplyWriter& reply) {
  const FieldType type = operation.type;
  const uint64_t old_bits = ReadField(*payload, operation.offset, type.width);
  const auto next_bits = NextBits(operation, old_bits);
  if (!next_bits) return reply.Nil();
  WriteField(payload, operation.offset, type.width, *next_bits);
  reply.Integer(NumberOf(type, operation.what == Subcommand::kSet ? old_bits : *next_bits));
}

void GetField(const FieldOperation& operation, std::string_view payload, ReplyWriter& reply) {
  const uint64_t bits = ReadField(payload, operation.offset, operation.type.width);
  reply.Integer(NumberOf(operation.type, bits));
}

void ReplyGets(const ValueView* value, const std::vector<FieldOperation>& operations,
               const Call& call, ReplyWriter& reply) {
  CountLookup(value, call);
  if (!ExpectString(value, reply)) return;
  reply.Array(operations.size());
  for (const FieldOperation& operation : operations) {
    GetField(operation, value != nullptr ? value->payload : std::string_view(), reply);
  }
}

Change Bitfield(const ValueView* value, Args args, const Call& call, ReplyWriter& reply) {
  std::vector<FieldOperation> operations;
  if (!ParseFieldOperations(args.subspan(2), call, &operations, reply)) return Change::None();
  size_t bytes = 0;  // that have to be there for the writes
  for (const FieldOperation& operation : operations) {
    if (operation.what != Subcommand::kGet)
      bytes = std::max<size_t>(bytes, operation.LastBit() / 8 + 1);
  }
  if (bytes == 0) {
    ReplyGets(value, operations, call, reply);
    return Change::None();
  }
  if (!ExpectString(value, reply) || !ExpectLength(bytes, call, reply)) return Change::None();
  const ValueView old = value != nullptr ? *value : ValueView{};
  Value next = {Kind::kString, old.expires_ms, {}};
  next.payload.reserve(std::max(bytes, old.payload.size()));
  next.payload = old.payload;
  // Also where all writes fail in the end.
  if (next.payload.size() < bytes) next.payload.resize(bytes);
  reply.Array(operations.size());
  for (const FieldOperation& operation : operations) {
    if (operation.what == Subcommand::kGet) {
      GetField(operation, next.payload, reply);
    } else {
      Run(operation, &next.payload, reply);
    }
  }
  return EditString(old, std::move(next));
}

void BitfieldRo(const ValueView* value, Args args, const Call& call, ReplyWriter& reply) {
  std::vector<FieldOperation> operations;
  if (!ParseFieldOperations(args.subspan(2), call, &operations, reply)) return;
  const auto writes = [](const FieldOperation& operation) {
    return operation.what != Subcommand::kGet;
  };
  if (std::any_of(operations.begin(), operations.end(), writes)) {
    return reply.Error(kBitfieldReadonly);
  }
  ReplyGets(value, operations, call, reply);
}

uint32_t BitfieldUse(Args args) {
  return OnlyGets(args.subspan(2)) ? kKeyReadOnly | kKeyAccess
                                   : kKeyReadWrite | kKeyAccess | kKeyUpdate;
}

constexpr CommandRow kBitfieldRows[] = {
    {.name = "bitfield",
     .arity = -2,
     .flags = kFlagWrite | kFlagDenyOom,
     .acl = kAclBitmap,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyUpdate | kKeyVariable,
     .kind = RowKind::kWrite,
     .write = Bitfield,
     .key_use_of = BitfieldUse,
     .event = "setbit",
     .summary = "Reads, writes and adds to integers that are packed into a string's bits.",
     .since = "3.2.0",
     .group = "bitmap",
     .complexity = "O(N) for N operations",
     .arguments = "key [operation=get-block=GET {encoding offset:integer}|"
                  "write={[overflow-block=OVERFLOW <WRAP|SAT|FAIL>] "
                  "write-operation=set-block=SET {encoding offset:integer value:integer}|"
                  "incrby-block=INCRBY {encoding offset:integer increment:integer}}]...",
     .key_notes = "GET reads the key; SET and INCRBY write it"},
    {.name = "bitfield_ro",
     .arity = -2,
     .flags = kFlagReadonly | kFlagFast,
     .acl = kAclBitmap,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .read = BitfieldRo,
     .summary = "Reads integers that are packed into a string's bits.",
     .since = "6.0.0",
     .group = "bitmap",
     .complexity = "O(N) for N operations",
     .arguments = "key [get-block=GET {encoding offset:integer}]*"},
};

}  // namespace

std::span<const CommandRow> BitfieldCommands() { return kBitfieldRows; }

}  // namespace kindred
