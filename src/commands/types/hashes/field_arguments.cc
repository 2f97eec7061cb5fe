#include "hashes/field_arguments.h"

#include <string>

#include "collection/arguments.h"
#include "command/handler_tools.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

// The latest Unix time at which Redis lets a field expire.
constexpr uint64_t kFieldTimeMaxMs = (uint64_t{1} << 46) - 1;
constexpr std::string_view kNoFieldsBlock = "ERR missing FIELDS argument";
constexpr std::string_view kTwoFieldsBlocks = "ERR FIELDS keyword specified multiple times";

uint64_t FieldTimeArgument(std::string_view text, FieldTimeForm form, const Call& call) {
  const int64_t number = IntegerArgument(text);
  if (number < 0) Fail("ERR invalid expire time, must be >= 0");
  const auto time = static_cast<uint64_t>(number);
  if (time > (kFieldTimeMaxMs + call.epoch_ms - form.base_ms(call)) / form.unit_ms)
    Fail(InvalidExpire(call.row->name));
  return form.base_ms(call) + time * form.unit_ms;
}

// `rest` begins with numfields.
Args FieldsBlock(Args rest, size_t words_per_field, std::string_view count_error) {
  const uint64_t count = CountArgument(rest[0], count_error);
  if (count == 0 || count > INT32_MAX) Fail(count_error);
  if (count * words_per_field >= rest.size()) Fail("ERR wrong number of arguments");
  return rest.subspan(1, count * words_per_field);
}

[[noreturn]] void FailAsUnknown(std::string_view word) {
  Fail("ERR unknown argument: " + std::string(word.substr(0, word.find('\0'))));
}

FieldExpireArguments::Condition ConditionNamed(std::string_view word) {
  using enum FieldExpireArguments::Condition;
  if (SameWord(word, "nx")) return kNx;
  if (SameWord(word, "xx")) return kXx;
  if (SameWord(word, "gt")) return kGt;
  if (SameWord(word, "lt")) return kLt;
  FailAsUnknown(word);
}

std::optional<FieldTimeForm> TimeFormNamed(std::string_view word) {
  if (SameWord(word, "ex")) return FieldTimeForm{1000, true};
  if (SameWord(word, "px")) return FieldTimeForm{1, true};
  if (SameWord(word, "exat")) return FieldTimeForm{1000, false};
  if (SameWord(word, "pxat")) return FieldTimeForm{1, false};
  return std::nullopt;
}

}  // namespace

Args FieldNamesArgument(Args args) {
  constexpr std::string_view kBadCount = "ERR Number of fields must be a positive integer";
  if (!SameWord(args[2], "fields"))
    Fail("ERR Mandatory argument FIELDS is missing or not at the right position");
  const uint64_t count = CountArgument(args[3], kBadCount);
  if (count == 0) Fail(kBadCount);
  if (count != args.size() - 4)
    Fail("ERR The `numfields` parameter must match the number of arguments");
  return args.subspan(4);
}

FieldExpireArguments::FieldExpireArguments(Args args, FieldTimeForm form, const Call& call)
    : when_ms(FieldTimeArgument(args[2], form, call)) {
  bool has_conflict = false;
  for (size_t i = 3; i < args.size(); ++i) {
    if (SameWord(args[i], "fields")) {
      if (!names.empty()) Fail(kTwoFieldsBlocks);
      if (i + 2 >= args.size())
        Fail("ERR FIELDS requires at least numfields and one field argument");
      names =
          FieldsBlock(args.subspan(i + 1), 1, "ERR Parameter `numFields` should be greater than 0");
      i += 1 + names.size();
    } else {
      const Condition named = ConditionNamed(args[i]);
      if (condition != Condition::kNone && condition != named) has_conflict = true;
      condition = named;
    }
  }
  if (names.empty()) Fail(kNoFieldsBlock);
  if (has_conflict) Fail("ERR Multiple condition flags specified");
}

// A field without an expiry counts as living for ever: nothing is greater, everything is less.
bool FieldExpireArguments::Allows(uint64_t expires_ms) const {
  const bool expires = expires_ms != kNever;
  switch (condition) {
    case Condition::kNone:
      break;
    case Condition::kNx:
      return !expires;
    case Condition::kXx:
      return expires;
    case Condition::kGt:
      return expires && when_ms > expires_ms;
    case Condition::kLt:
      return !expires || when_ms < expires_ms;
  }
  return true;
}

FieldAccessArguments::FieldAccessArguments(Args args, Command command, const Call& call) {
  const bool sets = command == Command::kHsetex;
  const auto expect_no_expiry_yet = [&] {
    if (!when_ms.has_value() && !persists && !keeps_ttl) return;
    Fail(sets ? "ERR Only one of EX, PX, EXAT, PXAT or KEEPTTL arguments can be specified"
              : "ERR Only one of EX, PX, EXAT, PXAT or PERSIST arguments can be specified");
  };
  for (size_t i = 2; i < args.size(); ++i) {
    if (SameWord(args[i], "fields")) {
      if (!words.empty()) Fail(kTwoFieldsBlocks);
      if (i + 2 >= args.size()) Fail(WrongArity(call.row->name));
      words = FieldsBlock(args.subspan(i + 1), sets ? 2 : 1, "ERR invalid number of fields");
      i += 1 + words.size();
    } else if (const std::optional<FieldTimeForm> form = TimeFormNamed(args[i])) {
      expect_no_expiry_yet();
      if (++i == args.size()) Fail("ERR missing expire time");
      when_ms = FieldTimeArgument(args[i], *form, call);
    } else if (SameWord(args[i], sets ? "keepttl" : "persist")) {
      expect_no_expiry_yet();
      (sets ? keeps_ttl : persists) = true;
    } else if (sets && (SameWord(args[i], "fxx") || SameWord(args[i], "fnx"))) {
      if (must_exist.has_value()) Fail("ERR Only one of FXX or FNX arguments can be specified");
      must_exist = SameWord(args[i], "fxx");
    } else if (sets && (SameWord(args[i], "xx") || SameWord(args[i], "nx"))) {
      if (key_must_exist == SameWord(args[i], "nx")) Fail(kSyntax);
      key_must_exist = SameWord(args[i], "xx");
    } else {
      FailAsUnknown(args[i]);
    }
  }
  if (words.empty()) Fail(kNoFieldsBlock);
}

}  // namespace kindred
