// The JSON commands that put, merge and delete values of any type.
#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "command/handler_tools.h"
#include "json/json_assignments.h"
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

JsonMatches SelectIfExists(JsonDocument& document, const JsonPath& path) {
  return document.exists() ? document.Select(path) : JsonMatches();
}

void SetJsonValue(JsonDocument& document, const JsonPath& path, JsonMatches matches,
                  ParsedJson value) {
  JsonAssignment assignment(document, path, std::move(matches), std::move(value));
  ApplyAssignments({&assignment, 1}, document);
}

void JsonSet(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const JsonSetOptions options(args, /*is_merge=*/false);
  JsonCommand json(keys);
  ParsedJson value = ParseJson(args[3], json.work, options.arrays);
  const JsonPath path = JsonPath::Parse(args[2]);
  JsonMatches matches = SelectIfExists(json.document, path);
  if (options.condition == JsonCondition::kIfPresent && matches.empty()) return reply.Nil();
  if (options.condition == JsonCondition::kIfMissing && !matches.empty())
    return path.IsDefinite() ? reply.Nil() : Fail("ERR wrong static path");
  SetJsonValue(json.document, path, std::move(matches), std::move(value));
  json.document.Save("json.set") > 0 ? reply.Simple("OK") : reply.Nil();
}

// The triples of a JSON.MSET that name one key.
class JsonTriples {
 public:
  JsonTriples(CommandKey& key, JsonWork& work) : key_(key), document_(key, work) {}

  void Add(const JsonPath& path, std::string_view text) {
    ParsedJson value = ParseJson(text, document_.lookup().work());
    assignments_.emplace_back(document_, path, SelectIfExists(document_, path), std::move(value));
    places_ += assignments_.back().places.size();
    if (places_ > kJsonMatchesMax) Fail(kTooManyJsonMatches);
  }

  // Once for each triple, since each that writes has its own keyspace event.
  void FinishNext() {
    if (finished_ == 0) ApplyAssignments(assignments_, document_);
    if (!assignments_[finished_++].has_written) return;
    if (std::exchange(is_saved_, true)) return key_.Notify(kJsonEvent, "json.mset");
    document_.Save("json.mset");
  }

 private:
  CommandKey& key_;
  JsonDocument document_;
  std::vector<JsonAssignment> assignments_;
  size_t places_ = 0, finished_ = 0;
  bool is_saved_ = false;
};

void JsonMset(CommandKeys& keys, Args args, ReplyWriter& reply) {
  if (args.size() % 3 != 1) Fail(WrongArity("json.mset"));
  JsonWork work(keys.call().pages);
  std::map<std::string_view, JsonTriples> by_key;
  for (size_t i = 0; i < keys.size(); ++i) {
    JsonTriples& triples = by_key.try_emplace(keys[i].name(), keys[i], work).first->second;
    triples.Add(JsonPath::Parse(args[3 * i + 2]), args[3 * i + 3]);
  }
  for (size_t i = 0; i < keys.size(); ++i) by_key.at(keys[i].name()).FinishNext();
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
void MergeJson(const JsonMatch& target, const JsonValue& patch, JsonDocument& document) {
  JsonEdits& edits = document.edits();
  JsonWork& work = document.lookup().work();
  std::string bytes;
  if (!patch.is_object() || !target.value.is_object()) {
    work.Visit(patch.bytes().size());
    const size_t depth = AppendWithoutNulls(patch, false, &bytes);
    return edits.Replace(target, bytes, depth);
  }
  size_t count = 0, depth = 0;
  for (JsonChildren members(patch); members.Next();) {
    const bool erases = members->value.type() == JsonType::kNull;
    if (const auto old = document.lookup().Member(target.value, members->name)) {
      const JsonMatch member = JsonMatch::Of(target.value, *old);
      erases ? edits.Erase(member) : MergeJson(member, members->value, document);
      continue;
    }
    if (erases) continue;
    work.Visit(members->value.bytes().size());
    JsonEncoder(&bytes).Name(members->name);
    depth = std::max(depth, AppendWithoutNulls(members->value, false, &bytes));
    ++count;
  }
  edits.Insert(target.value, target.value.end(), bytes, count, depth);
}

void JsonMerge(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const JsonSetOptions options(args, /*is_merge=*/true);
  JsonCommand json(keys);
  JsonDocument& document = json.document;
  const JsonPath path = JsonPath::Parse(args[2]);
  ParsedJson patch = ParseJson(args[3], json.work, options.arrays);
  json.work.AllowFor(patch.bytes.size());
  JsonMatches matches = SelectIfExists(document, path);
  matches.KeepOutermost(json.work);
  for (const JsonMatch& match : matches) MergeJson(match, patch.value(), document);
  if (matches.empty()) SetJsonValue(document, path, {}, std::move(patch));
  document.Save("json.merge") > 0 ? reply.Simple("OK") : reply.Nil();
}

// As in Redis, the key goes with the last child of the root.
void JsonDel(CommandKeys& keys, Args args, ReplyWriter& reply) {
  JsonCommand json(keys);
  JsonDocument& document = json.document;
  if (!document.exists()) return reply.Integer(0);
  const JsonPath path = PathArgument(args, 2);
  JsonMatches matches = document.Select(path);
  matches.KeepOutermost(json.work);
  const JsonValue root = document.root();
  size_t of_root = 0;
  for (const JsonMatch& match : matches) of_root += match.parent == root.begin() ? 1 : 0;
  reply.Integer(static_cast<int64_t>(matches.size()));
  if (path.is_root() || (of_root > 0 && of_root == root.size())) {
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
  reply.Integer(static_cast<int64_t>(json.document.Save("json.clear")));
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
