#include "json/json_tools.h"

#include "command/handler_tools.h"

namespace kindred {
namespace {

CommandKey& CountedIfRead(CommandKeys& keys) {
  if ((keys.call().row->flags & kFlagReadonly) != 0) keys[0].CountLookup();
  return keys[0];
}

}  // namespace

JsonPath PathArgument(Args args, size_t index) {
  return index < args.size() ? JsonPath::Parse(args[index]) : JsonPath();
}

JsonCommand::JsonCommand(CommandKeys& keys)
    : work(keys.call().pages), document(CountedIfRead(keys), work) {}

void ReplyToEach(const JsonMatches& matches, JsonTest fits, ReplyWriter& reply,
                 JsonReply reply_to) {
  reply.Array(matches.size());
  for (const JsonMatch& match : matches) (match.value.*fits)() ? reply_to(match) : reply.Nil();
}

void ChangeEach(JsonDocument& document, const JsonPath& path, JsonTest fits, std::string_view error,
                ReplyWriter& reply, JsonReply change) {
  const JsonMatches matches = document.Select(path);
  if (!path.is_legacy) return ReplyToEach(matches, fits, reply, change);
  const size_t begin = reply.out()->size();
  for (const JsonMatch& match : matches) {
    if (!(match.value.*fits)()) continue;
    reply.out()->resize(begin);
    change(match);
  }
  if (reply.out()->size() == begin && !reply.is_dropped()) Fail(error);
}

JsonFormat FormatArgument(std::string_view word, std::string_view text) {
  if (SameWord(word, "expand")) return JsonFormat::kExpand;
  if (SameWord(word, "expand1")) return JsonFormat::kExpandScalars;
  if (!SameWord(word, text)) Fail("ERR wrong reply format");
  return JsonFormat::kText;
}

void ReplyJsonNumber(const JsonValue& number, ReplyWriter& reply) {
  if (number.type() == JsonType::kInteger) return reply.Integer(number.integer());
  reply.Double(number.number());
}

void ReplyJsonValue(const JsonValue& value, JsonFormat format, const JsonStyle& style,
                    ReplyWriter& reply) {
  const bool is_text = format == JsonFormat::kText || (format == JsonFormat::kExpandScalars &&
                                                       (value.is_string() || value.is_container()));
  if (is_text) {
    std::string text;
    JsonTextWriter(&text, style, &reply).Value(value);
    return reply.Bulk(text);
  }
  if (value.is_number()) return ReplyJsonNumber(value, reply);
  if (value.is_bool()) return reply.Bool(value.type() == JsonType::kTrue);
  if (value.is_string()) return reply.Bulk(value.string());
  if (!value.is_container()) return reply.Nil();
  value.is_array() ? reply.Array(value.size()) : reply.Map(value.size());
  for (JsonChildren children(value); children.Next();) {
    if (value.is_object()) reply.Bulk(children->name);
    ReplyJsonValue(children->value, format, style, reply);
  }
}

}  // namespace kindred
