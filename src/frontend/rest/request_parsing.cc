#include "rest/request_parsing.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "base/number.h"
#include "causal/token.h"
#include "fmt/format.h"
#include "nlohmann/json.hpp"
#include "url/percent_encoding.h"

namespace kindred {
namespace {

using Json = nlohmann::json;
using Names = std::initializer_list<std::string_view>;
using Field = std::optional<std::string_view>;

[[noreturn]] void Refuse(std::string message) { throw BadRequest{{.message = std::move(message)}}; }

bool IsAmong(std::string_view name, Names names) {
  return std::ranges::find(names, name) != names.end();
}

// "Application/JSON; charset=utf-8" -> "application/json"
std::string MediaType(std::string_view text) {
  const std::string type(text.substr(0, text.find_first_of(";,")));
  return absl::AsciiStrToLower(absl::StripAsciiWhitespace(type));
}

bool HasJson(const HttpRequest& request) {
  return MediaType(request.Header("content-type").value_or("")) == "application/json";
}

double WeightOfRange(std::string_view range) {
  for (const std::string_view parameter : SplitHeaderList(range, ';')) {
    const bool is_weight = parameter.starts_with("q=") || parameter.starts_with("Q=");
    double weight = 0;
    if (is_weight && absl::SimpleAtod(std::string(parameter.substr(2)), &weight)) return weight;
  }
  return 1;
}

// How much Accept wants a type under application/: the weight of the most specific range that has
// it, and then how early that range stands.
std::pair<double, size_t> PreferenceFor(std::string_view type, const HttpRequest& request) {
  const auto ranges = SplitHeaderList(request.Header("accept").value_or(""));
  for (const std::string_view name : Names{type, "application/*", "*/*"}) {
    for (size_t i = 0; i < ranges.size(); ++i) {
      if (MediaType(ranges[i]) == name) return {WeightOfRange(ranges[i]), ranges.size() - i};
    }
  }
  return {0, 0};
}

// --- JSON

void ExpectMembers(const Json& object, Names names) {
  if (!object.is_object()) Refuse("a JSON object is expected");
  for (const auto& member : object.items()) {
    if (!IsAmong(member.key(), names)) Refuse(fmt::format("unknown member '{:.64}'", member.key()));
  }
}

Json ParseBody(const HttpRequest& request, Names members) {
  if (!HasJson(request)) {
    throw BadRequest{{415, "unsupported_media_type", "Content-Type has to be application/json"}};
  }
  size_t items = 0;
  size_t containers = 0;  // With a callback, the library's time is quadratic in their number.
  const auto limit = [&](int depth, Json::parse_event_t event, const Json&) {
    const bool opens =
        event == Json::parse_event_t::object_start || event == Json::parse_event_t::array_start;
    if (opens && depth >= kJsonDepthMax) {
      Refuse(fmt::format("JSON is nested deeper than {} levels", kJsonDepthMax));
    }
    if (++items > kJsonItemsMax || (opens && ++containers > kBatchOperationsMax + 2)) {
      Refuse(fmt::format("too many items; a batch has at most {} operations", kBatchOperationsMax));
    }
    return true;
  };
  Json body;
  try {
    body = Json::parse(request.body, limit);
  } catch (const Json::exception& error) {
    Refuse(fmt::format("malformed JSON: {}", std::string_view(error.what()).substr(0, 200)));
  }
  ExpectMembers(body, members);
  return body;
}

// Null if it is missing, or null.
const Json* Member(const Json& object, const char* name) {
  const auto found = object.find(name);
  return found == object.end() || found->is_null() ? nullptr : &*found;
}

Field TextMember(const Json& object, const char* name) {
  const Json* member = Member(object, name);
  if (member == nullptr) return std::nullopt;
  if (!member->is_string()) Refuse(fmt::format("{} has to be a string", name));
  return member->get_ref<const std::string&>();
}

std::string_view RequiredText(const Json& object, const char* name) {
  const Field text = TextMember(object, name);
  if (!text) Refuse(fmt::format("{} is missing", name));
  return *text;
}

// --- the fields of an operation

// A number may stand in the body or in the query.
std::optional<int64_t> NumberOf(const char* name, const Json& body, Field in_query, int64_t min,
                                int64_t max) {
  const Json* member = Member(body, name);
  if (member != nullptr && in_query) Refuse(fmt::format("{} is given twice", name));
  if (member != nullptr)
    return ParseNumber(name, member->is_number() ? member->dump() : "", min, max);
  if (in_query) return ParseNumber(name, *in_query, min, max);
  return std::nullopt;
}

std::string DecodeValue(const Json& object) {
  const std::string_view text = RequiredText(object, "value");
  std::string bytes;
  if (!absl::Base64Unescape({text.data(), text.size()}, &bytes)) Refuse("value has to be base64");
  return bytes;
}

void ExpectSize(std::string_view bytes, size_t bytes_max) {
  if (bytes.size() <= bytes_max) return;
  throw BadRequest{{413, "too_large", fmt::format("a key or value exceeds {} bytes", bytes_max)}};
}

void SetCondition(Field context, Field if_match, Field if_none_match, KeyOperation* write) {
  write->conditions = HttpConditions::Parse(if_match, if_none_match);
  if (!context) return;
  if (!DecodeToken(*context).ok()) Refuse("the context is not one that a response has given out");
  const std::optional<EntityTags>& match = write->conditions.match;
  if (!write->is_conditional()) {
    write->context = *context;
  } else if (!match || match->tags != std::vector{std::string(*context)}) {
    Refuse("a conditional write replaces all values, so it takes no other context");
  }
}

void ExpectNoCondition(const HttpRequest& request) {
  if (request.Header("if-match") || request.Header("if-none-match")) {
    Refuse("this request takes neither If-Match nor If-None-Match");
  }
}

KeyOperation OperationOfBatch(const Json& item, size_t bytes_max) {
  if (!item.is_object()) Refuse("a JSON object is expected");
  KeyOperation operation;
  const std::string_view verb = RequiredText(item, "op");
  if (verb == "get") {
    ExpectMembers(item, {"op", "key"});
  } else if (verb == "put") {
    ExpectMembers(item, {"op", "key", "value", "ttl_sec", "context", "if_match", "if_none_match"});
    operation.verb = KeyOperation::Verb::kPut;
    operation.value = DecodeValue(item);
    operation.ttl_sec = NumberOf("ttl_sec", item, {}, 1, kTtlSecMax);
  } else if (verb == "delete") {
    ExpectMembers(item, {"op", "key", "context", "if_match", "if_none_match"});
    operation.verb = KeyOperation::Verb::kDelete;
  } else {
    Refuse("op has to be get, put or delete");
  }
  std::optional<std::string> key = PercentDecode(RequiredText(item, "key"));
  if (!key) Refuse("the key has a malformed % escape");
  operation.key = *std::move(key);
  ExpectSize(operation.key, bytes_max);
  ExpectSize(operation.value, bytes_max);
  SetCondition(TextMember(item, "context"), TextMember(item, "if_match"),
               TextMember(item, "if_none_match"), &operation);
  return operation;
}

}  // namespace

void ExpectParameters(const HttpRequest& request, Names names) {
  for (const auto& [name, value] : request.query) {
    if (IsAmong(name, names) || IsAmong(name, {"db", "r", "w", "quorum"})) continue;
    Refuse(fmt::format("unknown parameter '{}'", name));
  }
}

int64_t ParseNumber(std::string_view name, std::string_view text, int64_t min, int64_t max) {
  const std::optional<int64_t> number = ParseInt64(text);
  if (number && *number >= min && *number <= max) return *number;
  Refuse(fmt::format("{} has to be an integer from {} to {}", name, min, max));
}

KeyOperation ParseOperation(const HttpRequest& request, KeyOperation::Verb verb, size_t bytes_max) {
  KeyOperation operation;
  operation.verb = verb;
  operation.key = request.key;
  ExpectSize(operation.key, bytes_max);
  Json body = Json::object();
  switch (verb) {
    case KeyOperation::Verb::kGet:
      ExpectParameters(request, {});
      return operation;
    case KeyOperation::Verb::kPut:
      ExpectParameters(request, {"context", "ttl_sec"});
      if (HasJson(request)) body = ParseBody(request, {"value", "context", "ttl_sec"});
      operation.value = HasJson(request) ? DecodeValue(body) : request.body;
      ExpectSize(operation.value, bytes_max);
      operation.ttl_sec = NumberOf("ttl_sec", body, request.Query("ttl_sec"), 1, kTtlSecMax);
      break;
    case KeyOperation::Verb::kDelete:
      ExpectParameters(request, {"context"});
      if (!request.body.empty()) body = ParseBody(request, {"context"});
      break;
  }
  const Field in_body = TextMember(body, "context"), in_query = request.Query("context");
  if (in_body && in_query) Refuse("context is given twice");
  SetCondition(in_body ? in_body : in_query, request.Header("if-match"),
               request.Header("if-none-match"), &operation);
  return operation;
}

KeyBatch ParseBatch(const HttpRequest& request, size_t bytes_max) {
  ExpectParameters(request, {});
  ExpectNoCondition(request);
  const Json body = ParseBody(request, {"operations", "atomic"});
  const Json* atomic = Member(body, "atomic");
  const Json* items = Member(body, "operations");
  if (atomic != nullptr && !atomic->is_boolean()) Refuse("atomic has to be true or false");
  if (items == nullptr || !items->is_array()) Refuse("operations has to be an array");
  KeyBatch batch{{}, atomic != nullptr && atomic->get<bool>()};
  try {
    for (const Json& item : *items) {
      KeyOperation operation = OperationOfBatch(item, bytes_max);
      if (batch.atomic && operation.context) {
        Refuse("a transaction cannot keep siblings; use if_match instead of context");
      }
      batch.operations.push_back(std::move(operation));
    }
  } catch (BadRequest& bad) {
    bad.problem.message.insert(0, fmt::format("operations[{}]: ", batch.operations.size()));
    throw;
  }
  return batch;
}

int64_t ParseIncrement(const HttpRequest& request) {
  ExpectParameters(request, {"by"});
  ExpectNoCondition(request);
  const Json body = request.body.empty() ? Json::object() : ParseBody(request, {"by"});
  return NumberOf("by", body, request.Query("by"), INT64_MIN, INT64_MAX).value_or(1);
}

std::string ParseSuffix(const HttpRequest& request, size_t bytes_max) {
  ExpectParameters(request, {});
  ExpectNoCondition(request);
  std::string suffix = HasJson(request) ? DecodeValue(ParseBody(request, {"value"})) : request.body;
  ExpectSize(suffix, bytes_max);
  return suffix;
}

bool AcceptsBytes(const HttpRequest& request) {
  const auto bytes = PreferenceFor("application/octet-stream", request);
  return bytes.first > 0 && bytes > PreferenceFor("application/json", request);
}

}  // namespace kindred
