// IFEQ, IFNE, IFDEQ and IFDNE of SET and DELEX: a comparison with a string, or with its digest.
//
// A plain value with a view of the command's arguments; any thread.
#ifndef KINDRED_STRINGS_VALUE_CONDITION_H_
#define KINDRED_STRINGS_VALUE_CONDITION_H_

#include <optional>
#include <string>
#include <string_view>

#include "resp/reply_writer.h"
#include "value/value.h"

namespace kindred {

// XXH3 in 16 hexadecimal digits, as Redis has it.
std::string StringDigest(std::string_view value);

struct ValueCondition {
  bool wants_equal = true;
  bool is_of_digest = false;
  std::string_view operand;

  // Nothing: `word` names no condition.
  static std::optional<ValueCondition> Parse(std::string_view word, std::string_view operand);

  // False, and one error is written, if the operand is a malformed digest.
  bool ExpectOperand(ReplyWriter& reply) const;
  // A missing key equals nothing.
  bool Holds(const ValueView* value) const;
};

}  // namespace kindred

#endif  // KINDRED_STRINGS_VALUE_CONDITION_H_
