#include <algorithm>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "base/edits.h"
#include "bitmaps/bitfield.h"
#include "bitmaps/bitmap_families.h"
#include "bitmaps/bits.h"
#include "command/handler_tools.h"
#include "strings/edit_string.h"

namespace kindred {
namespace {

using Subcommand = FieldOperation::What;

// What a command has written so far, by offset.
using WrittenBytes = absl::btree_map<size_t, char>;

// A set answers what was there, an increment what is there now.
void Run(const FieldOperation& operation, const BytesView& old, WrittenBytes* written,
         ReplyWriter& reply) {
  const FieldType type = operation.type;
  const size_t first = operation.offset / 8;
  std::string bytes;
  for (size_t at = first; at <= operation.LastBit() / 8; ++at) {
    const auto found = written->find(at);
    bytes.push_back(found != written->end() ? found->second : old.ByteAt(at));
  }
  const uint64_t old_bits = ReadField(bytes, operation.offset % 8, type.width);
  if (operation.what == Subcommand::kGet) return reply.Integer(NumberOf(type, old_bits));
  const auto next_bits = NextBits(operation, old_bits);
  if (!next_bits) return reply.Nil();
  WriteField(&bytes, operation.offset % 8, type.width, *next_bits);
  for (size_t i = 0; i < bytes.size(); ++i) (*written)[first + i] = bytes[i];
  reply.Integer(NumberOf(type, operation.what == Subcommand::kSet ? old_bits : *next_bits));
}

// One edit for each run of adjacent bytes that changes the string.
std::string EditsOf(const WrittenBytes& written, const BytesView& old) {
  std::string edits;
  for (auto each = written.begin(); each != written.end();) {
    const size_t first = each->first;
    std::string run;
    bool changes = false;
    for (; each != written.end() && each->first == first + run.size(); ++each) {
      run.push_back(each->second);
      changes = changes || each->first >= old.size() || old.ByteAt(each->first) != each->second;
    }
    if (changes) AddEdit(first, run, &edits);
  }
  return edits;
}

void ReplyGets(const ValueView* value, const std::vector<FieldOperation>& operations,
               const Call& call, ReplyWriter& reply) {
  CountLookup(value, call);
  if (!ExpectString(value, reply)) return;
  reply.Array(operations.size());
  WrittenBytes none;
  for (const FieldOperation& operation : operations) Run(operation, PayloadOf(value), &none, reply);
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
  const BytesView old = PayloadOf(value);
  WrittenBytes written;
  // It grows also where all writes fail in the end.
  if (old.size() < bytes) written[bytes - 1] = '\0';
  reply.Array(operations.size());
  for (const FieldOperation& operation : operations) Run(operation, old, &written, reply);
  std::string edits = EditsOf(written, old);
  return edits.empty() ? Change::None() : EditString(value, std::move(edits));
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
