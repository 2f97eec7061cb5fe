#include "strings/value_condition.h"

#include "base/hash.h"
#include "command/handler_tools.h"
#include "fmt/format.h"

namespace kindred {
namespace {

constexpr size_t kDigestDigits = 16;

}  // namespace

std::string StringDigest(std::string_view value) { return fmt::format("{:016x}", Hash64(value)); }

std::optional<ValueCondition> ValueCondition::Parse(std::string_view word,
                                                    std::string_view operand) {
  const bool wants_equal = SameWord(word, "ifeq") || SameWord(word, "ifdeq");
  if (!wants_equal && !SameWord(word, "ifne") && !SameWord(word, "ifdne")) return std::nullopt;
  return ValueCondition{wants_equal, SameWord(word, "ifdeq") || SameWord(word, "ifdne"), operand};
}

bool ValueCondition::ExpectOperand(ReplyWriter& reply) const {
  if (!is_of_digest || operand.size() == kDigestDigits) return true;
  reply.Error("ERR must be exactly 16 hexadecimal characters");
  return false;
}

bool ValueCondition::Holds(const ValueView* value) const {
  if (value == nullptr) return !wants_equal;
  const bool is_equal =
      is_of_digest ? SameWord(operand, StringDigest(value->payload)) : operand == value->payload;
  return is_equal == wants_equal;
}

}  // namespace kindred
