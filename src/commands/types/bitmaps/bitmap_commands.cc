#include <algorithm>
#include <string>

#include "bitmaps/bitmap_families.h"
#include "bitmaps/bits.h"
#include "command/handler_tools.h"
#include "strings/edit_string.h"

namespace kindred {
namespace {

// A bit beyond the longest string that may be stored is refused also where it is only read.
bool ExpectBitOffset(std::string_view text, const Call& call, uint64_t* offset,
                     ReplyWriter& reply) {
  const std::optional<int64_t> parsed = ParseInt64(text);
  if (parsed && *parsed >= 0 && static_cast<uint64_t>(*parsed) / 8 < call.value_bytes_max) {
    *offset = static_cast<uint64_t>(*parsed);
    return true;
  }
  reply.Error(kBitOffset);
  return false;
}

// Calls `visit` with each piece of a range of bits, the bits of the piece that are in the range,
// and the number of bits before the piece, until it returns false.
void ForPieces(const BytesView& bytes, IndexRange range, const auto& visit) {
  while (range.first <= range.last) {
    const std::string_view piece = bytes.PieceAt(range.first / 8);
    const uint64_t before = range.first / 8 * 8, bits = uint64_t{piece.size()} * 8;
    if (!visit(piece, IndexRange{range.first - before, std::min(range.last - before, bits - 1)},
               before))
      return;
    range.first = before + bits;
  }
}

Change Setbit(const ValueView* value, Args args, const Call& call, ReplyWriter& reply) {
  uint64_t offset = 0;
  if (!ExpectBitOffset(args[2], call, &offset, reply)) return Change::None();
  if (args[3] != "0" && args[3] != "1") {
    reply.Error(kBitValue);
    return Change::None();
  }
  if (!ExpectString(value, reply)) return Change::None();
  const bool on = args[3] == "1";
  const BytesView old = PayloadOf(value);
  std::string byte(1, old.ByteAt(offset / 8));
  const bool was_on = BitAt(byte, offset % 8);
  reply.Integer(was_on);
  if (was_on == on && offset / 8 < old.size()) return Change::None();
  WriteField(&byte, offset % 8, 1, on);
  return EditString(value, offset / 8, byte);
}

void Getbit(const ValueView* value, Args args, const Call& call, ReplyWriter& reply) {
  uint64_t offset = 0;
  if (!ExpectBitOffset(args[2], call, &offset, reply)) return;
  CountLookup(value, call);
  if (!ExpectString(value, reply)) return;
  const char byte = PayloadOf(value).ByteAt(offset / 8);
  reply.Integer(BitAt({&byte, 1}, offset % 8));
}

bool ExpectUnit(std::string_view word, bool* in_bits, ReplyWriter& reply) {
  *in_bits = SameWord(word, "bit");
  if (*in_bits || SameWord(word, "byte")) return true;
  reply.Error(kSyntax);
  return false;
}

// The bits that a range of bytes or of bits covers.
std::optional<IndexRange> BitsOf(int64_t start, int64_t end, bool in_bits, size_t bytes) {
  if (in_bits) return ResolveRange(start, end, uint64_t{bytes} * 8);
  const auto range = ResolveRange(start, end, bytes);
  if (!range) return std::nullopt;
  return IndexRange{range->first * 8, range->last * 8 + 7};
}

void Bitcount(const ValueView* value, Args args, const Call& call, ReplyWriter& reply) {
  int64_t start = 0;
  int64_t end = -1;
  bool in_bits = false;
  if (args.size() == 3 || args.size() > 5) return reply.Error(kSyntax);
  if (args.size() > 3) {
    if (!ExpectInteger(args[2], &start, reply) || !ExpectInteger(args[3], &end, reply)) return;
    if (args.size() == 5 && !ExpectUnit(args[4], &in_bits, reply)) return;
  }
  CountLookup(value, call);
  if (!ExpectString(value, reply)) return;
  const BytesView payload = PayloadOf(value);
  const auto range = BitsOf(start, end, in_bits, payload.size());
  if (!range || IsBackward(start, end)) return reply.Integer(0);
  uint64_t count = 0;
  ForPieces(payload, *range, [&count](std::string_view piece, IndexRange bits, uint64_t) {
    count += CountBits(piece, bits);
    return true;
  });
  reply.Integer(static_cast<int64_t>(count));
}

void Bitpos(const ValueView* value, Args args, const Call& call, ReplyWriter& reply) {
  int64_t bit = 0;
  int64_t start = 0;
  int64_t end = -1;
  bool in_bits = false;
  if (!ExpectInteger(args[2], &bit, reply)) return;
  if (bit != 0 && bit != 1) return reply.Error(kBitToFind);
  if (args.size() > 6) return reply.Error(kSyntax);
  if (args.size() > 3 && !ExpectInteger(args[3], &start, reply)) return;
  if (args.size() > 5 && !ExpectUnit(args[5], &in_bits, reply)) return;
  if (args.size() > 4 && !ExpectInteger(args[4], &end, reply)) return;
  CountLookup(value, call);
  if (!ExpectString(value, reply)) return;
  // A missing key is an endless row of zeros, whatever the range.
  if (value == nullptr) return reply.Integer(bit == 1 ? -1 : 0);
  const auto range = BitsOf(start, end, in_bits, value->payload.size());
  if (!range) return reply.Integer(-1);
  std::optional<uint64_t> found;
  ForPieces(value->payload, *range, [&](std::string_view piece, IndexRange bits, uint64_t before) {
    if (const auto within = FindBit(piece, bit == 1, bits)) found = before + *within;
    return !found.has_value();
  });
  if (found.has_value()) return reply.Integer(static_cast<int64_t>(*found));
  // Without an end the string goes on in zeros.
  const bool goes_on = bit == 0 && args.size() < 5;
  reply.Integer(goes_on ? static_cast<int64_t>(range->last + 1) : -1);
}

constexpr CommandRow kBitmapRows[] = {
    {.name = "setbit",
     .arity = 4,
     .flags = kFlagWrite | kFlagDenyOom,
     .acl = kAclBitmap,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyUpdate,
     .kind = RowKind::kWrite,
     .write = Setbit,
     .summary = "Writes one bit and returns the old one. A short string is padded with zeros.",
     .since = "2.2.0",
     .group = "bitmap",
     .complexity = "O(1)",
     .arguments = "key offset:integer value:integer"},
    {.name = "getbit",
     .arity = 3,
     .flags = kFlagReadonly | kFlagFast,
     .acl = kAclBitmap,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .read = Getbit,
     .summary = "Reads one bit of a string. Bits past its end are 0.",
     .since = "2.2.0",
     .group = "bitmap",
     .complexity = "O(1)",
     .arguments = "key offset:integer"},
    {.name = "bitcount",
     .arity = -2,
     .flags = kFlagReadonly,
     .acl = kAclBitmap,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .read = Bitcount,
     .summary = "Tells how many bits are 1, in a whole string or in a range of it.",
     .since = "2.6.0",
     .group = "bitmap",
     .complexity = "O(N)",
     .arguments = "key [range={start:integer end:integer [unit=BYTE|BIT]}]"},
    {.name = "bitpos",
     .arity = -3,
     .flags = kFlagReadonly,
     .acl = kAclBitmap,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .read = Bitpos,
     .summary = "Tells where a string first has a bit of the given value.",
     .since = "2.8.7",
     .group = "bitmap",
     .complexity = "O(N)",
     .arguments = "key bit:integer "
                  "[range={start:integer [end-unit-block={end:integer [unit=BYTE|BIT]}]}]"},
};

}  // namespace

std::span<const CommandRow> BitmapCommands() { return kBitmapRows; }

}  // namespace kindred
