// The JSON commands that tell a value's type, length or names. For a legacy path each has its own
// answer, Redis's, to a missing key, a missing value and a value of another type.
#include "command/handler_tools.h"
#include "json/json_families.h"
#include "json/json_tools.h"

namespace kindred {
namespace {

void ReplyJsonLength(const JsonValue& value, ReplyWriter& reply) {
  reply.Integer(static_cast<int64_t>(value.is_string() ? value.string().size() : value.size()));
}

void JsonTypeOf(CommandKeys& keys, Args args, ReplyWriter& reply) {
  JsonCommand json(keys);
  if (reply.protocol() == 3) reply.Array(1);
  if (!json.document.exists()) return reply.Nil();
  const JsonPath path = PathArgument(args, 2);
  const JsonMatches matches = json.document.Select(path);
  if (path.is_legacy)
    return matches.empty() ? reply.Nil() : reply.Bulk(matches.front().value.type_name());
  reply.Array(matches.size());
  for (const JsonMatch& match : matches) reply.Bulk(match.value.type_name());
}

// What a legacy path gets where it does not find the type that the command is for.
struct LegacyErrors {
  bool needs_value = false;  // else nil
  std::string_view other_type;
};

void Inspect(JsonDocument& document, const JsonPath& path, JsonTest fits, LegacyErrors errors,
             ReplyWriter& reply, JsonReply reply_to) {
  if (path.is_legacy && !document.exists()) return reply.Nil();
  const JsonMatches matches = document.Select(path);
  if (!path.is_legacy) return ReplyToEach(matches, fits, reply, reply_to);
  if (matches.empty()) return errors.needs_value ? Fail(kNoJsonPath) : reply.Nil();
  if (!(matches.front().value.*fits)()) Fail(errors.other_type);
  reply_to(matches.front());
}

void JsonStrlen(CommandKeys& keys, Args args, ReplyWriter& reply) {
  JsonCommand json(keys);
  Inspect(json.document, PathArgument(args, 2), &JsonValue::is_string, {true, kNotJsonString},
          reply, [&](const JsonMatch& match) { ReplyJsonLength(match.value, reply); });
}

void JsonArrlen(CommandKeys& keys, Args args, ReplyWriter& reply) {
  JsonCommand json(keys);
  Inspect(json.document, PathArgument(args, 2), &JsonValue::is_array, {true, kNoJsonArray}, reply,
          [&](const JsonMatch& match) { ReplyJsonLength(match.value, reply); });
}

void JsonObjlen(CommandKeys& keys, Args args, ReplyWriter& reply) {
  JsonCommand json(keys);
  const JsonPath path = PathArgument(args, 2);
  if (!path.is_legacy && !json.document.exists()) Fail(kNoJsonObject);
  Inspect(json.document, path, &JsonValue::is_object, {false, kNotJsonObject}, reply,
          [&](const JsonMatch& match) { ReplyJsonLength(match.value, reply); });
}

void JsonObjkeys(CommandKeys& keys, Args args, ReplyWriter& reply) {
  JsonCommand json(keys);
  const size_t begin = reply.out()->size();
  const auto reply_names = [&](const JsonMatch& match) {
    CheckJsonTextBytes(reply.out()->size() - begin);
    json.work.Visit(match.value.size());
    reply.Array(match.value.size());
    for (JsonChildren members(match.value); members.Next();) reply.Bulk(members->name);
  };
  Inspect(json.document, PathArgument(args, 2), &JsonValue::is_object, {false, kNoJsonObject},
          reply, reply_names);
}

void JsonDebugMemory(CommandKeys& keys, Args args, ReplyWriter& reply) {
  JsonCommand json(keys);
  const JsonPath path = PathArgument(args, 3);
  if (!json.document.exists()) return path.is_legacy ? reply.Integer(0) : reply.Array(0);
  const JsonMatches matches = json.document.Select(path);
  if (path.is_legacy && matches.empty()) Fail(kNoJsonPath);
  if (!path.is_legacy) reply.Array(matches.size());
  for (const JsonMatch& match : matches) {
    reply.Integer(static_cast<int64_t>(match.value.bytes().size()));
    if (path.is_legacy) return;
  }
}

constexpr CommandRow kJsonInspectRows[] = {
    JsonReadRow({.name = "json.type",
                 .arity = -2,
                 .run = Run<JsonTypeOf>,
                 .summary = "Names the type of each selected value.",
                 .arguments = "key [path]"}),
    JsonReadRow({.name = "json.strlen",
                 .arity = -2,
                 .run = Run<JsonStrlen>,
                 .summary = "Tells how many bytes each selected string has.",
                 .arguments = "key [path]"}),
    JsonReadRow({.name = "json.arrlen",
                 .arity = -2,
                 .run = Run<JsonArrlen>,
                 .summary = "Tells how many elements each selected array has.",
                 .arguments = "key [path]"}),
    JsonReadRow({.name = "json.objlen",
                 .arity = -2,
                 .run = Run<JsonObjlen>,
                 .summary = "Tells how many members each selected object has.",
                 .arguments = "key [path]"}),
    JsonReadRow({.name = "json.objkeys",
                 .arity = -2,
                 .run = Run<JsonObjkeys>,
                 .summary = "Lists the member names of each selected object.",
                 .arguments = "key [path]"}),
    {.name = "json.debug",
     .arity = -2,
     .flags = kFlagCollection,
     .kind = RowKind::kContainer,
     .summary = "Groups the subcommands that show how a document is stored.",
     .since = "8.0.0",
     .group = "json",
     .complexity = "See each subcommand"},
    JsonReadRow({.name = "json.debug|memory",
                 .arity = -3,
                 .keys = {2, 2, 1},
                 .run = Run<JsonDebugMemory>,
                 .summary = "Tells how many stored bytes each selected value has.",
                 .arguments = "key [path]"}),
};

}  // namespace

std::span<const CommandRow> JsonInspectCommands() { return kJsonInspectRows; }

}  // namespace kindred
