// The JSON commands that put, merge and delete values of any type.
#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "command/handler_tools.h"
#include "json/json_families.h"
#include "json/json_parser.h"
#include "json/json_tools.h"

namespace kindred {
namespace {

enum class JsonCondition : uint8_t { kAlways, kIfMissing, kIfPresent };

struct JsonSetOptions {
  JsonCondition condition = JsonCondition::kAlways;
  std::optional<FloatFormat> arrays;

  // JSON.MERGE has only FORMAT.
  JsonSetOptions(Args args, bool is_merge) {
    for (size_t i = 4; i < args.size(); ++i) {
      const bool is_nx = SameWord(args[i], "nx"), is_fpha = SameWord(args[i], "fpha");
      if ((is_nx || SameWord(args[i], "xx")) && !is_merge && condition == JsonCondition::kAlways) {
        condition = is_nx ? JsonCondition::kIfMissing : JsonCondition::kIfPresent;
      } else if (is_fpha ? is_merge : !SameWord(args[i], "format")) {
        Fail(kSyntax);
      } else if (++i == args.size()) {
        Fail(WrongArity(is_merge ? "json.merge" : "json.set"));
      } else if (is_fpha) {
        arrays = FloatFormatNamed(args[i]);
      } else if (!SameWord(args[i], "json") && !SameWord(args[i], "string")) {
        Fail("ERR wrong format");
      }
    }
  }

  static FloatFormat FloatFormatNamed(std::string_view word) {
    if (SameWord(word, "fp16")) return kFloat16;
    if (SameWord(word, "bf16")) return kBrainFloat16;
    if (SameWord(word, "fp32")) return kFloat32;
    if (!SameWord(word, "fp64")) Fail("ERR invalid FPHA type");
    return kFloat64;
  }
};

// Makes the value that `path` would select. False: its object is missing.
bool AddJsonValue(JsonDocument& document, const JsonPath& path, ParsedJson value, JsonWork& work) {
  if (!document.exists()) {
    if (!path.is_root()) Fail("ERR new objects must be created at the root");
    return document.Assign(std::move(value.bytes)), true;
  }
  if (!path.IsDefinite()) Fail("ERR wrong static path");
  if (path.steps.back().names.empty()) Fail("ERR array index out of range");
  const JsonMatches parents =
      SearchPath(document.root(), std::span(path.steps).first(path.steps.size() - 1), work);
  if (parents.empty() || !parents[0].value.is_object()) return false;
  std::string member;
  JsonEncoder(&member).Name(path.steps.back().names[0]);
  const JsonValue& object = parents[0].value;
  document.edits().Insert(object, object.end(), member + value.bytes, 1, value.depth);
  return true;
}

// False: nothing is written.
bool SetJsonValue(JsonDocument& document, const JsonPath& path, ParsedJson value,
                  JsonCondition condition, JsonWork& work) {
  const JsonMatches matches = document.exists() ? document.Select(path) : JsonMatches();
  if (matches.empty()) {
    return condition != JsonCondition::kIfPresent &&
           AddJsonValue(document, path, std::move(value), work);
  }
  if (condition == JsonCondition::kIfMissing) {
    if (!path.IsDefinite()) Fail("ERR wrong static path");
    return false;
  }
  if (path.is_root()) return document.Assign(std::move(value.bytes)), true;
  for (const JsonMatch& match : matches) document.edits().Replace(match, value.bytes, value.depth);
  return true;
}

void JsonSet(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const JsonSetOptions options(args, /*is_merge=*/false);
  JsonCommand json(keys);
  SetJsonValue(json.document, JsonPath::Parse(args[2]),
               ParseJson(args[3], json.work, options.arrays), options.condition, json.work);
  json.document.Save("json.set") ? reply.Simple("OK") : reply.Nil();
}

// Each triple sees what those before it have done.
void JsonMset(CommandKeys& keys, Args args, ReplyWriter& reply) {
  if (args.size() % 3 != 1) Fail(WrongArity("json.mset"));
  JsonWork work(keys.call().pages);
  std::map<std::string_view, JsonDocument> documents;
  for (size_t i = 0; i < keys.size(); ++i) {
    JsonDocument& document = documents.try_emplace(keys[i].name(), keys[i], work).first->second;
    SetJsonValue(document, JsonPath::Parse(args[3 * i + 2]), ParseJson(args[3 * i + 3], work),
                 JsonCondition::kAlways, work);
    document.Apply();
  }
  for (size_t i = 0; i < keys.size(); ++i) {
    auto saved = documents.extract(keys[i].name());
    if (!saved.empty()) saved.mapped().Save("json.mset");
  }
  reply.Simple("OK");
}

// What a merge patch makes where there is no object to merge with. Returns its depth.
size_t AppendWithoutNulls(const JsonValue& patch, bool is_in_array, std::string* bytes) {
  if (!patch.is_container()) return bytes->append(patch.bytes()), 0;
  JsonEncoder out(bytes);
  const size_t begin = out.Open(patch.type());
  size_t count = 0, depth = 0;
  is_in_array = is_in_array || patch.is_array();
  for (JsonChildren children(patch); children.Next();) {
    if (!is_in_array && children->value.type() == JsonType::kNull) continue;
    if (patch.is_object()) out.Name(children->name);
    depth = std::max(depth, AppendWithoutNulls(children->value, is_in_array, bytes));
    ++count;
  }
  out.Close(begin, count);
  return depth + 1;
}

// RFC 7396.
void MergeJson(const JsonMatch& target, const JsonValue& patch, JsonEdits& edits, JsonWork& work) {
  std::string bytes;
  if (!patch.is_object() || !target.value.is_object()) {
    work.Visit(patch.bytes().size());
    const size_t depth = AppendWithoutNulls(patch, false, &bytes);
    return edits.Replace(target, bytes, depth);
  }
  work.Visit(patch.size() + target.value.size());
  absl::flat_hash_map<std::string_view, JsonValue> missing;
  for (JsonChildren members(patch); members.Next();) missing[members->name] = members->value;
  for (JsonChildren members(target.value); !missing.empty() && members.Next();) {
    const auto its = missing.extract(members->name);
    if (its.empty()) continue;
    const JsonMatch member = {members->value, target.value.begin(), members->begin};
    its.mapped().type() == JsonType::kNull ? edits.Erase(member)
                                           : MergeJson(member, its.mapped(), edits, work);
  }
  size_t count = 0, depth = 0;
  for (JsonChildren members(patch); members.Next();) {
    if (members->value.type() == JsonType::kNull || !missing.contains(members->name)) continue;
    work.Visit(members->value.bytes().size());
    JsonEncoder(&bytes).Name(members->name);
    depth = std::max(depth, AppendWithoutNulls(members->value, false, &bytes));
    ++count;
  }
  edits.Insert(target.value, target.value.end(), bytes, count, depth);
}

// In the order of the document, and without those that are within others.
JsonMatches OutermostMatches(JsonMatches matches) {
  std::ranges::sort(matches, {}, [](const JsonMatch& match) { return match.value.begin(); });
  JsonMatches outermost;
  for (const JsonMatch& match : matches) {
    if (outermost.empty() || match.value.begin() >= outermost.back().value.end())
      outermost.push_back(match);
  }
  return outermost;
}

void JsonMerge(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const JsonSetOptions options(args, /*is_merge=*/true);
  JsonCommand json(keys);
  JsonDocument& document = json.document;
  const JsonPath path = JsonPath::Parse(args[2]);
  ParsedJson patch = ParseJson(args[3], json.work, options.arrays);
  json.work.AllowFor(patch.bytes.size());
  const JsonMatches matches = document.exists() ? document.Select(path) : JsonMatches();
  for (const JsonMatch& match : OutermostMatches(matches))
    MergeJson(match, patch.value(), document.edits(), json.work);
  if (matches.empty()) AddJsonValue(document, path, std::move(patch), json.work);
  document.Save("json.merge") ? reply.Simple("OK") : reply.Nil();
}

// As in Redis, the key goes with the last child of the root.
void JsonDel(CommandKeys& keys, Args args, ReplyWriter& reply) {
  JsonCommand json(keys);
  JsonDocument& document = json.document;
  if (!document.exists()) return reply.Integer(0);
  const JsonPath path = PathArgument(args, 2);
  const JsonMatches matches = OutermostMatches(document.Select(path));
  const JsonValue root = document.root();
  const auto of_root = std::ranges::count(matches, root.begin(), &JsonMatch::parent);
  reply.Integer(static_cast<int64_t>(matches.size()));
  if (path.is_root() || (of_root > 0 && static_cast<size_t>(of_root) == root.size())) {
    keys[0].tells_deletion = false;
    keys[0].Delete();
    return keys[0].Notify(kJsonEvent, "json.del");
  }
  for (const JsonMatch& match : matches) document.edits().Erase(match);
  document.Save("json.del");
}

void JsonClear(CommandKeys& keys, Args args, ReplyWriter& reply) {
  if (args.size() > 3) Fail(WrongArity("json.clear"));
  JsonCommand json(keys);
  for (const JsonMatch& match : json.document.Select(PathArgument(args, 2))) {
    const JsonValue& value = match.value;
    std::string cleared;
    JsonEncoder out(&cleared);
    if (value.is_container() && value.size() > 0) out.Open(value.type());
    if (value.is_number() && value.number() != 0) out.Integer(0);
    if (!cleared.empty()) json.document.edits().Replace(match, cleared);
  }
  reply.Integer(static_cast<int64_t>(json.document.Apply()));
  json.document.Save("json.clear");
}

constexpr CommandRow kJsonSetRows[] = {
    JsonWriteRow(
        {.name = "json.set",
         .arity = -4,
         .flags = kFlagDenyOom,
         .run = Run<JsonSet>,
         .summary = "Stores a document, replaces selected values in it, or adds a member.",
         .arguments = "key path value [condition=NX|XX] [type=FPHA <FP16|BF16|FP32|FP64>]"}),
    JsonWriteRow({.name = "json.mset",
                  .arity = -4,
                  .flags = kFlagDenyOom,
                  .keys = {1, -1, 3},
                  .run = Run<JsonMset>,
                  .summary = "Does several JSON.SET at once, or none of them.",
                  .arguments = "triple={key path value}..."}),
    JsonWriteRow({.name = "json.merge",
                  .arity = -4,
                  .flags = kFlagDenyOom,
                  .run = Run<JsonMerge>,
                  .summary = "Applies a merge patch (RFC 7396) to each selected value.",
                  .arguments = "key path value"}),
    JsonWriteRow({.name = "json.del",
                  .arity = -2,
                  .run = Run<JsonDel>,
                  .summary = "Removes the selected values from a document, or deletes the key.",
                  .arguments = "key [path]"}),
    JsonWriteRow({.name = "json.forget",
                  .arity = -2,
                  .run = Run<JsonDel>,
                  .summary = "Is another name for JSON.DEL.",
                  .arguments = "key [path]"}),
    JsonWriteRow({.name = "json.clear",
                  .arity = -2,
                  .run = Run<JsonClear>,
                  .summary = "Empties the selected containers, and sets the selected numbers to 0.",
                  .arguments = "key [path]"}),
};

}  // namespace

std::span<const CommandRow> JsonSetCommands() { return kJsonSetRows; }

}  // namespace kindred
