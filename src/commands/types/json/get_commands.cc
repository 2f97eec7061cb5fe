// JSON.GET, JSON.MGET and JSON.RESP: the values that paths select.
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "command/handler_tools.h"
#include "json/json_families.h"
#include "json/json_tools.h"

namespace kindred {
namespace {

// Longer indents and separators count as work, since each value gets them.
constexpr size_t kUsualStyleBytes = 8;

struct JsonGetRequest {
  JsonStyle style;
  JsonFormat format = JsonFormat::kText;
  absl::InlinedVector<std::string_view, 2> paths;

  JsonGetRequest(Args args, int protocol) {
    for (size_t i = 2; i < args.size(); ++i) {
      const auto operand = [&] {
        if (++i == args.size()) Fail(WrongArity("json.get"));
        return args[i];
      };
      if (SameWord(args[i], "format")) {
        if (protocol == 2 && paths.empty()) Fail(kFormatNeedsResp3);
        format = FormatArgument(operand(), "string");
      } else if (SameWord(args[i], "indent")) {
        style.indent = operand();
      } else if (SameWord(args[i], "newline")) {
        style.newline = operand();
      } else if (SameWord(args[i], "space")) {
        style.space = operand();
      } else if (!SameWord(args[i], "noescape")) {
        paths.push_back(args[i]);
      }
    }
    if (paths.empty()) paths.emplace_back(".");
    if (protocol == 2) format = JsonFormat::kText;
  }
};

// The first match, or an array of all. False: there is no first one, and nothing is written.
bool WriteMatches(const JsonMatches& matches, bool only_first, JsonTextWriter& out,
                  JsonWork& work) {
  if (!only_first) out.Open('[');
  for (const JsonMatch& match : matches) {
    work.ConvertBytes(match.value.bytes().size() * (1 + out.style_bytes() / kUsualStyleBytes));
    if (only_first) return out.Value(match.value), true;
    out.Item();
    out.Value(match.value);
  }
  if (!only_first) out.Close(']');
  return !only_first;
}

// An object with a member for each path. One JSONPath makes all of them count as such.
void WriteSeveralPaths(JsonCommand& json, Args paths, JsonTextWriter& out) {
  const bool are_legacy = std::ranges::all_of(paths, JsonPath::IsLegacy);
  std::set<std::string_view> written;
  out.Open('{');
  for (const std::string_view path : paths) {
    if (!written.insert(path).second) continue;
    const JsonMatches matches = json.document.Select(JsonPath::Parse(path));
    out.Name(path);
    if (!WriteMatches(matches, are_legacy, out, json.work)) Fail(kNoJsonPath);
  }
  out.Close('}');
}

void ReplyExpanded(JsonCommand& json, const JsonGetRequest& request, ReplyWriter& reply) {
  const JsonReplyLimit limit(reply, json.work);
  reply.Array(request.paths.size());
  for (const std::string_view path : request.paths) {
    const JsonMatches matches = json.document.Select(JsonPath::Parse(path));
    reply.Array(matches.size());
    for (const JsonMatch& match : matches) {
      limit.Add(match.value);
      ReplyJsonValue(match.value, request.format, request.style, reply);
    }
  }
}

void JsonGet(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const JsonGetRequest request(args, reply.protocol());
  JsonCommand json(keys);
  if (!json.document.exists()) return reply.Nil();
  if (request.format != JsonFormat::kText) return ReplyExpanded(json, request, reply);
  std::string text;
  JsonTextWriter out(&text, request.style, &reply);
  if (request.paths.size() > 1) {
    WriteSeveralPaths(json, request.paths, out);
  } else {
    const JsonPath path = JsonPath::Parse(request.paths.front());
    if (!WriteMatches(json.document.Select(path), path.is_legacy, out, json.work))
      Fail(kNoJsonPath);
  }
  reply.Bulk(text);
}

void JsonMget(CommandKeys& keys, Args args, ReplyWriter& reply) {
  const JsonPath path = JsonPath::Parse(args.back());
  JsonWork work(keys.call().pages);
  const size_t begin = reply.out()->size();
  reply.Array(keys.size());
  for (size_t i = 0; i < keys.size() && !reply.is_dropped(); ++i) {
    keys[i].CountLookup();
    std::string text;
    JsonTextWriter out(&text, {}, &reply);
    if (keys[i].value() != nullptr && keys[i].value()->kind == Kind::kJson)
      WriteMatches(JsonDocument(keys[i], work).Select(path), path.is_legacy, out, work);
    CheckJsonTextBytes(reply.out()->size() - begin + text.size());
    text.empty() ? reply.Nil() : reply.Bulk(text);
  }
}

void ReplyAsResp(const JsonValue& value, ReplyWriter& reply) {
  if (value.is_bool()) return reply.Simple(value.type() == JsonType::kTrue ? "true" : "false");
  if (!value.is_container()) return ReplyJsonValue(value, JsonFormat::kExpand, {}, reply);
  reply.Array(1 + value.size() * (value.is_object() ? 2 : 1));
  reply.Simple(value.is_object() ? "{" : "[");
  for (JsonChildren children(value); children.Next();) {
    if (value.is_object()) reply.Bulk(children->name);
    ReplyAsResp(children->value, reply);
  }
}

void JsonResp(CommandKeys& keys, Args args, ReplyWriter& reply) {
  JsonCommand json(keys);
  if (!json.document.exists()) return reply.Nil();
  const JsonPath path = PathArgument(args, 2);
  const JsonMatches matches = json.document.Select(path);
  if (path.is_legacy && matches.empty()) Fail(kNoJsonPath);
  const JsonReplyLimit limit(reply, json.work);
  if (!path.is_legacy) reply.Array(matches.size());
  for (const JsonMatch& match : matches) {
    limit.Add(match.value);
    ReplyAsResp(match.value, reply);
    if (path.is_legacy) return;
  }
}

constexpr CommandRow kJsonGetRows[] = {
    JsonReadRow({.name = "json.get",
                 .arity = -2,
                 .run = Run<JsonGet>,
                 .summary = "Returns what paths select in a document, as JSON text.",
                 .arguments = "key [INDENT indent] [NEWLINE newline] [SPACE space] "
                              "[format=FORMAT <STRING|EXPAND1|EXPAND>] [path]..."}),
    JsonReadRow({.name = "json.mget",
                 .arity = -3,
                 .keys = {1, -2, 1},
                 .run = Run<JsonMget>,
                 .summary = "Returns what one path selects in each of several documents.",
                 .arguments = "key... path"}),
    JsonReadRow({.name = "json.resp",
                 .arity = -2,
                 .run = Run<JsonResp>,
                 .summary = "Returns what a path selects as nested arrays of the protocol.",
                 .arguments = "key [path]"}),
};

}  // namespace

std::span<const CommandRow> JsonGetCommands() { return kJsonGetRows; }

}  // namespace kindred
