// INCREX of Redis 8.8: counts between two bounds, and sets the expiry in the same step.
#include <algorithm>
#include <cmath>
#include <limits>
#include <optional>
#include <string>

#include "command/handler_tools.h"
#include "fmt/format.h"
#include "strings/set_options.h"
#include "strings/string_families.h"

namespace kindred {
namespace {

struct IncrexOptions {
  std::optional<std::string_view> increment, lower, upper;
  bool is_float = false;
  bool saturates = false;
  bool persists = false;
  bool only_first_expiry = false;  // ENX
  Expiry expiry;
  bool is_malformed = false;  // then it has only the options before the fault

  bool has_expiry() const { return expiry.form != ExpiryForm::kNone; }

  // No option may stand twice.
  explicit IncrexOptions(Args words) {
    for (size_t i = 0; i < words.size() && !is_malformed; ++i) {
      if (!TakeFlag(words[i])) {
        is_malformed = i + 1 == words.size() || !TakeValue(words[i], words[i + 1]);
        ++i;
      }
      if (persists && (has_expiry() || only_first_expiry)) is_malformed = true;
    }
  }

  bool TakeFlag(std::string_view word) {
    if (!saturates && SameWord(word, "saturate")) return saturates = true;
    if (!persists && SameWord(word, "persist")) return persists = true;
    if (!only_first_expiry && SameWord(word, "enx")) return only_first_expiry = true;
    return false;
  }

  bool TakeValue(std::string_view word, std::string_view value) {
    if (!increment && (SameWord(word, "byint") || SameWord(word, "byfloat"))) {
      increment = value;
      is_float = SameWord(word, "byfloat");
    } else if (!lower && SameWord(word, "lbound")) {
      lower = value;
    } else if (!upper && SameWord(word, "ubound")) {
      upper = value;
    } else if (!has_expiry()) {
      expiry = {ExpiryFormOf(word), value};
      return has_expiry();
    } else {
      return false;
    }
    return true;
  }
};

// The two kinds of counters. A `Sum` holds the sum or difference of any two numbers.
struct IntegerCounter {
  using Number = int64_t;
  __extension__ using Sum = __int128;
  static constexpr std::string_view kWanted = "an integer or out of range";

  static std::optional<Number> Parse(std::string_view text) { return ParseInt64(text); }
  static std::string Text(Number number) { return std::to_string(number); }
  static void Reply(Number number, ReplyWriter& reply) { reply.Integer(number); }
};

struct FloatCounter {
  using Number = long double;
  using Sum = long double;  // perhaps as infinity
  static constexpr std::string_view kWanted = "a valid float";

  static std::optional<Number> Parse(std::string_view text) { return ParseLongDouble(text); }
  static std::string Text(Number number) { return FormatLongDouble(number); }
  static void Reply(Number number, ReplyWriter& reply) { reply.DoubleAsText(Text(number)); }
};

template <typename Counter>
class BoundedIncrement {
 public:
  BoundedIncrement(const IncrexOptions& options, ReplyWriter& reply)
      : options_(options), reply_(reply) {}

  Change Run(const ValueView* value, const Call& call) {
    if (!ReadArguments(call) || !ReadValue(value)) return Change::None();
    const Sum sum = Sum{old_} + increment_;
    const Sum bounded = std::clamp<Sum>(std::clamp<Sum>(sum, lower_, upper_), kLowest, kHighest);
    if (bounded != sum && !options_.saturates) {
      Reply(old_, 0);
      return Change::None();
    }
    const Sum applied = bounded - old_;
    if (applied < kLowest || applied > kHighest) {
      reply_.Error("ERR applied increment would overflow");
      return Change::None();
    }
    Reply(static_cast<Number>(bounded), static_cast<Number>(applied));
    return PutString(Counter::Text(static_cast<Number>(bounded)), NextExpiry(value), call);
  }

 private:
  using Number = typename Counter::Number;
  using Sum = typename Counter::Sum;
  static constexpr Number kLowest = std::numeric_limits<Number>::lowest();
  static constexpr Number kHighest = std::numeric_limits<Number>::max();

  bool Refuse(std::string_view error) {
    reply_.Error(error);
    return false;
  }

  bool Read(std::optional<std::string_view> text, std::string_view name, Number* number) {
    if (!text.has_value()) return true;
    const std::optional<Number> parsed = Counter::Parse(*text);
    if (!parsed.has_value()) return Refuse(fmt::format("ERR {} is not {}", name, Counter::kWanted));
    *number = *parsed;
    return true;
  }

  bool ReadArguments(const Call& call) {
    if (!Read(options_.increment, "Increment", &increment_)) return false;
    if (std::isinf(increment_)) return Refuse("ERR BYFLOAT increment cannot be Infinity");
    if (options_.is_malformed) return Refuse(kSyntax);
    if (!Read(options_.lower, "LBOUND", &lower_) || !Read(options_.upper, "UBOUND", &upper_))
      return false;
    if (lower_ > upper_) return Refuse("ERR LBOUND can't be greater than UBOUND");
    if (options_.has_expiry())
      return ExpectExpiry(options_.expiry, "increx", call, &expires_ms_, reply_);
    return !options_.only_first_expiry || Refuse("ERR ENX flag requires an expiration");
  }

  bool ReadValue(const ValueView* value) {
    if (value == nullptr) return true;
    if (!ExpectString(value, reply_) || !Read(value->payload, "value", &old_)) return false;
    return !std::isinf(old_) || Refuse("ERR value cannot be Infinity");
  }

  uint64_t NextExpiry(const ValueView* value) const {
    if (options_.persists || value == nullptr || value->expires_ms == kNever) return expires_ms_;
    return options_.has_expiry() && !options_.only_first_expiry ? expires_ms_ : value->expires_ms;
  }

  void Reply(Number number, Number applied) {
    reply_.Array(2);
    Counter::Reply(number, reply_);
    Counter::Reply(applied, reply_);
  }

  const IncrexOptions& options_;
  ReplyWriter& reply_;
  Number old_ = 0, increment_ = 1, lower_ = kLowest, upper_ = kHighest;
  uint64_t expires_ms_ = kNever;
};

Change Increx(const ValueView* value, Args args, const Call& call, ReplyWriter& reply) {
  const IncrexOptions options(args.subspan(2));
  if (options.is_float) return BoundedIncrement<FloatCounter>(options, reply).Run(value, call);
  return BoundedIncrement<IntegerCounter>(options, reply).Run(value, call);
}

constexpr CommandRow kIncrexRows[] = {
    {.name = "increx",
     .arity = -2,
     .flags = kFlagWrite | kFlagDenyOom | kFlagFast,
     .acl = kAclString,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyAccess | kKeyUpdate,
     .kind = RowKind::kWrite,
     .write = Increx,
     .event = "incrby",
     .summary = "Adds to a counter within bounds, and can set its expiry in the same step.",
     .since = "8.8.0",
     .group = "string",
     .complexity = "O(1)",
     .arguments = "key [increment=BYFLOAT float:double|BYINT integer:integer] [SATURATE] "
                  "[LBOUND lowerbound] [UBOUND upperbound] [expiration=EX seconds|PX milliseconds|"
                  "EXAT unix-time-seconds|PXAT unix-time-milliseconds|PERSIST] [ENX]"},
};

}  // namespace

std::span<const CommandRow> IncrexCommands() { return kIncrexRows; }

}  // namespace kindred
