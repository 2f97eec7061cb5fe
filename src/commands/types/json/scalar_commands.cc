// The JSON commands that change numbers, booleans and strings.
#include <cmath>
#include <optional>
#include <string>

#include "json/json_families.h"
#include "json/json_parser.h"
#include "json/json_tools.h"

namespace kindred {
namespace {

enum class Arithmetic : uint8_t { kAdd, kMultiply, kPower };

// Nothing: it does not fit.
std::optional<int64_t> IntegerPower(int64_t base, int64_t exponent) {
  if (exponent < 0) return std::nullopt;
  if (base >= -1 && base <= 1) return exponent == 0 ? 1 : exponent % 2 == 0 ? base * base : base;
  int64_t power = 1;
  for (; exponent > 0; --exponent) {
    if (__builtin_mul_overflow(power, base, &power)) return std::nullopt;
  }
  return power;
}

std::optional<int64_t> IntegerResult(Arithmetic what, int64_t a, int64_t b) {
  if (what == Arithmetic::kPower) return IntegerPower(a, b);
  int64_t result = 0;
  const bool overflows = what == Arithmetic::kAdd ? __builtin_add_overflow(a, b, &result)
                                                  : __builtin_mul_overflow(a, b, &result);
  return overflows ? std::nullopt : std::optional(result);
}

// The result is encoded. It is an integer if both are.
std::string Calculate(Arithmetic what, const JsonValue& a, const JsonValue& b) {
  std::string encoded;
  if (a.type() == JsonType::kInteger && b.type() == JsonType::kInteger) {
    const std::optional<int64_t> result = IntegerResult(what, a.integer(), b.integer());
    if (!result.has_value()) Fail("ERR numeric overflow");
    JsonEncoder(&encoded).Integer(*result);
    return encoded;
  }
  const double result = what == Arithmetic::kAdd        ? a.number() + b.number()
                        : what == Arithmetic::kMultiply ? a.number() * b.number()
                                                        : std::pow(a.number(), b.number());
  if (!std::isfinite(result)) Fail("ERR result is not a number");
  JsonEncoder(&encoded).Float(result);
  return encoded;
}

// In RESP2 the reply is JSON text.
void CalculateEach(Arithmetic what, JsonCommand& json, Args args, ReplyWriter& reply) {
  const JsonPath path = JsonPath::Parse(args[2]);
  const JsonMatches matches = json.document.Select(path);
  const ParsedJson operand = ParseJson(args[3], json.work);
  std::string last;
  const auto calculate = [&](const JsonMatch& match) {
    if (!match.value.is_number()) return JsonValue();
    if (!operand.value().is_number()) Fail("ERR bad input number");
    last = Calculate(what, match.value, operand.value());
    return JsonValue(last);
  };
  const auto change = [&](const JsonMatch& match) {
    const JsonValue result = calculate(match);
    if (result.is_number()) json.document.edits().Replace(match, result.bytes());
    return result;
  };
  if (reply.protocol() == 3) {
    return ReplyToEach(matches, &JsonValue::is_number, reply,
                       [&](const JsonMatch& match) { ReplyJsonNumber(change(match), reply); });
  }
  if (path.is_legacy) {
    for (const JsonMatch& match : matches) change(match);
    if (last.empty()) Fail("ERR Path does not exist or does not contains a number");
    return reply.Bulk(JsonText(JsonValue(last)));
  }
  // The text can be larger than the document. It is measured first, since a string that grows
  // leaves as much memory behind as it has.
  size_t bytes = 2;
  for (const JsonMatch& match : matches) bytes += JsonText(calculate(match)).size() + 1;
  std::string text;
  text.reserve(bytes);
  JsonTextWriter out(&text);
  out.Open('[');
  for (const JsonMatch& match : matches) {
    out.Item();
    out.Value(change(match));
  }
  out.Close(']');
  reply.Bulk(text);
}

template <Arithmetic kWhat>
void JsonCalculate(CommandKeys& keys, Args args, ReplyWriter& reply) {
  JsonCommand json(keys);
  CalculateEach(kWhat, json, args, reply);
  json.document.Save(keys.call().row->name);
}

void JsonToggle(CommandKeys& keys, Args args, ReplyWriter& reply) {
  JsonCommand json(keys);
  const JsonPath path = JsonPath::Parse(args[2]);
  const auto toggle = [&](const JsonMatch& match) {
    const bool is_set = match.value.type() == JsonType::kFalse;
    std::string encoded;
    JsonEncoder(&encoded).Bool(is_set);
    json.document.edits().Replace(match, encoded);
    path.is_legacy ? reply.Bulk(is_set ? "true" : "false") : reply.Integer(is_set ? 1 : 0);
  };
  ChangeEach(json.document, path, &JsonValue::is_bool, "ERR Path does not exist or not a bool",
             reply, toggle);
  json.document.Save("json.toggle");
}

void JsonStrappend(CommandKeys& keys, Args args, ReplyWriter& reply) {
  JsonCommand json(keys);
  const bool has_path = args.size() > 3;
  const ParsedJson tail = ParseJson(args[has_path ? 3 : 2], json.work);
  const auto append = [&](const JsonMatch& match) {
    if (!tail.value().is_string()) Fail(kNotJsonString);
    const std::string_view text = tail.value().string();
    json.document.edits().AppendToString(match, text);
    reply.Integer(static_cast<int64_t>(match.value.string().size() + text.size()));
  };
  ChangeEach(json.document, has_path ? JsonPath::Parse(args[2]) : JsonPath(), &JsonValue::is_string,
             "ERR Path does not exist or not a string", reply, append);
  json.document.Save("json.strappend");
}

constexpr CommandRow kJsonScalarRows[] = {
    JsonWriteRow({.name = "json.numincrby",
                  .arity = 4,
                  .run = Run<JsonCalculate<Arithmetic::kAdd>>,
                  .summary = "Adds to each selected number.",
                  .arguments = "key path value:double"}),
    JsonWriteRow({.name = "json.nummultby",
                  .arity = 4,
                  .run = Run<JsonCalculate<Arithmetic::kMultiply>>,
                  .summary = "Multiplies each selected number.",
                  .arguments = "key path value:double"}),
    JsonWriteRow({.name = "json.numpowby",
                  .arity = 4,
                  .run = Run<JsonCalculate<Arithmetic::kPower>>,
                  .summary = "Raises each selected number to a power.",
                  .arguments = "key path value:double"}),
    JsonWriteRow({.name = "json.toggle",
                  .arity = 3,
                  .run = Run<JsonToggle>,
                  .summary = "Negates each selected boolean.",
                  .arguments = "key path"}),
    JsonWriteRow({.name = "json.strappend",
                  .arity = -3,
                  .flags = kFlagDenyOom,
                  .run = Run<JsonStrappend>,
                  .summary = "Extends each selected string by a JSON string.",
                  .arguments = "key [path] value"}),
};

}  // namespace

std::span<const CommandRow> JsonScalarCommands() { return kJsonScalarRows; }

}  // namespace kindred
