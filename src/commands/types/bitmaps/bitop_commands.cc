#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "bitmaps/bitmap_families.h"
#include "command/handler_tools.h"
#include "fmt/format.h"
#include "strings/vectorized.h"

namespace kindred {
namespace {

enum class BitOperation : uint8_t { kAnd, kOr, kXor, kNot, kDiff, kDiff1, kAndOr, kOne };

std::optional<BitOperation> OperationOf(std::string_view word) {
  if (SameWord(word, "and")) return BitOperation::kAnd;
  if (SameWord(word, "or")) return BitOperation::kOr;
  if (SameWord(word, "xor")) return BitOperation::kXor;
  if (SameWord(word, "not")) return BitOperation::kNot;
  if (SameWord(word, "diff")) return BitOperation::kDiff;
  if (SameWord(word, "diff1")) return BitOperation::kDiff1;
  if (SameWord(word, "andor")) return BitOperation::kAndOr;
  if (SameWord(word, "one")) return BitOperation::kOne;
  return std::nullopt;
}

// These combine the first operand with the union of the others.
bool SetsFirstApart(BitOperation operation) {
  using enum BitOperation;
  return operation == kDiff || operation == kDiff1 || operation == kAndOr;
}

bool CheckBitop(Args args, ReplyWriter& reply) {
  const auto operation = OperationOf(args[1]);
  if (!operation) {
    reply.Error(kSyntax);
    return false;
  }
  if (*operation == BitOperation::kNot && args.size() != 4) {
    reply.Error(kBitopNot);
    return false;
  }
  if (SetsFirstApart(*operation) && args.size() < 5) {
    reply.Error(fmt::format("ERR BITOP {} must be called with at least two source keys.",
                            absl::AsciiStrToUpper(std::string(args[1]))));
    return false;
  }
  return true;
}

template <typename Operation>
VECTORIZED void CombineBytes(const char* __restrict in, char* __restrict out, size_t bytes,
                             Operation operation) {
  constexpr size_t kStepBytes = 256;
  for (; bytes >= kStepBytes; in += kStepBytes, out += kStepBytes, bytes -= kStepBytes) {
    for (size_t i = 0; i < kStepBytes; ++i) out[i] = static_cast<char>(operation(out[i], in[i]));
  }
  for (size_t i = 0; i < bytes; ++i) out[i] = static_cast<char>(operation(out[i], in[i]));
}

// A shorter operand goes on in zeros, up to the end of `result`.
template <typename Operation>
void Combine(std::string_view operand, std::string* result, Operation operation) {
  char* const out = result->data();
  CombineBytes(operand.data(), out, operand.size(), operation);
  if (operation('\1', '\0') == 0) std::fill(out + operand.size(), out + result->size(), '\0');
}

using BitOperands = std::span<const std::string_view>;

template <typename Operation>
std::string Fold(BitOperands operands, size_t bytes, Operation operation) {
  std::string result(operands.front());
  result.resize(bytes);
  for (const std::string_view operand : operands.subspan(1)) Combine(operand, &result, operation);
  return result;
}

std::string BitsOfExactlyOne(BitOperands operands, size_t bytes) {
  std::string any(bytes, '\0'), repeated(bytes, '\0'), again;
  for (const std::string_view operand : operands) {
    Combine(operand, &again.assign(any, 0, operand.size()), std::bit_and());
    Combine(again, &repeated, std::bit_or());
    Combine(operand, &any, std::bit_or());
  }
  Combine(repeated, &any, std::bit_xor());
  return any;
}

std::string Evaluate(BitOperation operation, BitOperands operands, size_t bytes) {
  using enum BitOperation;
  if (operation == kAnd) return Fold(operands, bytes, std::bit_and());
  if (operation == kOr) return Fold(operands, bytes, std::bit_or());
  if (operation == kXor) return Fold(operands, bytes, std::bit_xor());
  if (operation == kOne) return BitsOfExactlyOne(operands, bytes);
  std::string result = operation == kNot ? std::string(bytes, '\xff')
                                         : Fold(operands.subspan(1), bytes, std::bit_or());
  if (operation == kAndOr) {
    Combine(operands.front(), &result, std::bit_and());
  } else if (operation == kDiff) {
    Combine(operands.front(), &result, [](char others, char first) { return first & ~others; });
  } else {
    Combine(operands.front(), &result, [](char others, char first) { return others & ~first; });
  }
  return result;
}

// The first key is where the result goes, the others are the operands.
void Bitop(std::span<const ValueView* const> values, Args args, const Call& call,
           ReplyWriter& reply, std::span<Change> changes) {
  std::vector<std::string_view> operands;
  size_t bytes = 0;
  for (const ValueView* operand : values.subspan(1)) {
    CountLookup(operand, call);
    if (!ExpectString(operand, reply)) return;
    operands.push_back(operand != nullptr ? operand->payload.str() : std::string_view());
    bytes = std::max(bytes, operands.back().size());
  }
  std::string result = Evaluate(*OperationOf(args[1]), operands, bytes);
  reply.Integer(static_cast<int64_t>(bytes));
  changes[0] =
      bytes == 0 ? Change::Delete() : Change::Put({Kind::kString, kNever, std::move(result)});
}

constexpr CommandRow kBitopRows[] = {
    {.name = "bitop",
     .arity = -4,
     .flags = kFlagWrite | kFlagDenyOom,
     .acl = kAclBitmap,
     .keys = {2, -1, 1},
     .key_use = kKeyOverwrite | kKeyUpdate,
     .rest_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kManyKeys,
     .many = Bitop,
     .check = CheckBitop,
     .event = "set",
     .summary = "Combines strings bit by bit into a destination key.",
     .since = "2.6.0",
     .group = "bitmap",
     .complexity = "O(N)",
     .arguments = "operation=<AND|OR|XOR|NOT|DIFF|DIFF1|ANDOR|ONE> destkey:key key..."},
};

}  // namespace

std::span<const CommandRow> BitopCommands() { return kBitopRows; }

}  // namespace kindred
