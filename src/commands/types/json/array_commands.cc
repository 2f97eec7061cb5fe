// The JSON commands that search and change arrays.
#include <algorithm>
#include <optional>
#include <string>

#include "collection/arguments.h"
#include "command/handler_tools.h"
#include "json/json_families.h"
#include "json/json_parser.h"
#include "json/json_tools.h"

namespace kindred {
namespace {

int64_t SignedSize(const JsonValue& array) { return static_cast<int64_t>(array.size()); }

// The element that `index` names, or the nearest. REQUIRES: the array has one
size_t NearestElement(const JsonValue& array, int64_t index) {
  const int64_t size = SignedSize(array);
  return static_cast<size_t>(std::clamp<int64_t>(index < 0 ? index + size : index, 0, size - 1));
}

// Without an index they are appended.
void InsertElements(CommandKeys& keys, std::string_view path, std::optional<int64_t> index,
                    Args values, ReplyWriter& reply) {
  JsonCommand json(keys);
  ParsedJson all;
  for (const std::string_view text : values) {
    const ParsedJson value = ParseJson(text, json.work);
    all.bytes += value.bytes;
    all.depth = std::max(all.depth, value.depth);
    if (all.bytes.size() > kJsonBytesMax) Fail(kJsonTooLarge);
  }
  const auto insert = [&](const JsonMatch& match) {
    const int64_t size = SignedSize(match.value), wanted = index.value_or(size);
    if (wanted < -size || wanted > size) Fail("ERR index out of bounds");
    const auto at = static_cast<size_t>(wanted < 0 ? wanted + size : wanted);
    json.document.edits().Insert(match.value, json.document.lookup().ElementBegin(match.value, at),
                                 all.bytes, values.size(), all.depth);
    reply.Integer(size + static_cast<int64_t>(values.size()));
  };
  ChangeEach(json.document, JsonPath::Parse(path), &JsonValue::is_array, kNoJsonArray, reply,
             insert);
  json.document.Save(keys.call().row->name);
}

void JsonArrappend(CommandKeys& keys, Args args, ReplyWriter& reply) {
  InsertElements(keys, args[2], std::nullopt, args.subspan(3), reply);
}

void JsonArrinsert(CommandKeys& keys, Args args, ReplyWriter& reply) {
  InsertElements(keys, args[2], IntegerArgument(args[3]), args.subspan(4), reply);
}

// `end` is not searched; 0 means the array's end. -1: the value is not there.
int64_t IndexOfElement(const JsonValue& array, const JsonValue& value, int64_t start, int64_t end,
                       JsonLookup& lookup) {
  if (array.size() == 0) return -1;
  const auto first = static_cast<int64_t>(NearestElement(array, start));
  if (end <= 0) end += SignedSize(array);
  JsonChildren elements(array);
  for (int64_t i = 0; i < end && elements.Next(); ++i) {
    lookup.work().Visit();
    if (i >= first && JsonEquals(elements->value, value, /*is_strict=*/true, lookup)) return i;
  }
  return -1;
}

void JsonArrindex(CommandKeys& keys, Args args, ReplyWriter& reply) {
  if (args.size() > 6) Fail(WrongArity("json.arrindex"));
  const int64_t start = args.size() > 4 ? IntegerArgument(args[4]) : 0;
  const int64_t end = args.size() > 5 ? IntegerArgument(args[5]) : 0;
  JsonCommand json(keys);
  const ParsedJson value = ParseJson(args[3], json.work);
  if (!json.document.exists()) Fail(kNoJsonPath);
  const JsonPath path = JsonPath::Parse(args[2]);
  const JsonMatches matches = json.document.Select(path);
  const auto search = [&](const JsonMatch& match) {
    reply.Integer(IndexOfElement(match.value, value.value(), start, end, json.document.lookup()));
  };
  if (!path.is_legacy) return ReplyToEach(matches, &JsonValue::is_array, reply, search);
  if (matches.empty()) Fail(kNoJsonPath);
  if (!matches.front().value.is_array()) Fail(kNotJsonArray);
  search(matches.front());
}

void JsonArrpop(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const bool has_format = args.size() > 3 && SameWord(args[2], "format");
  const JsonFormat format = has_format ? FormatArgument(args[3], "strings") : JsonFormat::kText;
  if (has_format && reply.protocol() == 2) Fail(kFormatNeedsResp3);
  const size_t path_at = has_format ? 4 : 2;
  const JsonPath path = PathArgument(args, path_at);
  const int64_t index = path_at + 1 < args.size() ? IntegerArgument(args[path_at + 1]) : -1;
  if (path.is_legacy && format != JsonFormat::kText)
    Fail("ERR Legacy paths are supported only with FORMAT STRINGS");
  JsonCommand json(keys);
  const JsonReplyLimit limit(reply, json.work);
  const auto pop = [&](const JsonMatch& match) {
    const JsonValue& array = match.value;
    if (array.size() == 0) return reply.Nil();
    const JsonValue element(
        {json.document.lookup().ElementBegin(array, NearestElement(array, index)), array.end()});
    json.document.edits().EraseChildren(array, element.begin(), element.end(), 1);
    limit.Add(element);
    ReplyJsonValue(element, format, {}, reply);
  };
  ChangeEach(json.document, path, &JsonValue::is_array, kNoJsonArray, reply, pop);
  json.document.Save("json.arrpop");
}

void JsonArrtrim(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const int64_t start = IntegerArgument(args[3]), stop = IntegerArgument(args[4]);
  JsonCommand json(keys);
  const auto trim = [&](const JsonMatch& match) {
    const JsonValue& array = match.value;
    size_t from = 0, to = 0;
    if (array.size() > 0 && start < SignedSize(array)) {
      from = NearestElement(array, start);
      to = std::max(from, NearestElement(array, stop) + 1);
    }
    const auto at = [&](size_t index) { return json.document.lookup().ElementBegin(array, index); };
    JsonEdits& edits = json.document.edits();
    edits.EraseChildren(array, at(0), at(from), from);
    edits.EraseChildren(array, at(to), array.end(), array.size() - to);
    // An array that stays as it is counts as written, too.
    edits.Insert(array, array.end(), {}, 0, 0);
    reply.Integer(static_cast<int64_t>(to - from));
  };
  ChangeEach(json.document, JsonPath::Parse(args[2]), &JsonValue::is_array, kNoJsonArray, reply,
             trim);
  json.document.Save("json.arrtrim");
}

constexpr CommandRow kJsonArrayRows[] = {
    JsonWriteRow({.name = "json.arrappend",
                  .arity = -4,
                  .flags = kFlagDenyOom,
                  .run = Run<JsonArrappend>,
                  .summary = "Adds values at the end of each selected array.",
                  .arguments = "key path value..."}),
    JsonWriteRow({.name = "json.arrinsert",
                  .arity = -5,
                  .flags = kFlagDenyOom,
                  .run = Run<JsonArrinsert>,
                  .summary = "Adds values before an index of each selected array.",
                  .arguments = "key path index:integer value..."}),
    JsonReadRow({.name = "json.arrindex",
                 .arity = -4,
                 .run = Run<JsonArrindex>,
                 .summary = "Finds where a value first stands in each selected array.",
                 .arguments = "key path value [range={start:integer [stop:integer]}]"}),
    JsonWriteRow({.name = "json.arrpop",
                  .arity = -2,
                  .run = Run<JsonArrpop>,
                  .summary = "Takes one element out of each selected array, by default the last.",
                  .arguments = "key [format=FORMAT <STRINGS|EXPAND1|EXPAND>] "
                               "[place={path [index:integer]}]"}),
    JsonWriteRow({.name = "json.arrtrim",
                  .arity = 5,
                  .run = Run<JsonArrtrim>,
                  .summary = "Keeps only a range of each selected array.",
                  .arguments = "key path start:integer stop:integer"}),
};

}  // namespace

std::span<const CommandRow> JsonArrayCommands() { return kJsonArrayRows; }

}  // namespace kindred
