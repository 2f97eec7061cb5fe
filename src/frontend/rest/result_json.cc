#include "rest/result_json.h"

#include <cstddef>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "nlohmann/json.hpp"
#include "url/percent_encoding.h"

namespace kindred {
namespace {

std::string TextOfJson(const nlohmann::json& json) {
  return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

HttpResponse JsonResponse(int status, std::string text) {
  text += '\n';
  return {.status = status, .body = std::move(text)};
}

int StatusOf(const KeyResult& result) { return result.problem ? result.problem->status : 200; }

// Base64 and percent encoding need no escapes in JSON. So values and keys are written here: the
// library would take ten times as long to look for some as it takes to encode them.
void AppendSibling(const Sibling& sibling, std::string* text) {
  constexpr size_t kOtherBytes = 128;
  if (sibling.value) text->reserve(text->size() + sibling.value->size() / 3 * 4 + kOtherBytes);
  absl::StrAppend(text, R"({"ttl_ms":)", sibling.ttl_ms ? std::to_string(*sibling.ttl_ms) : "null",
                  R"(,"value":)");
  const char* const quote = sibling.value ? "\"" : "";
  absl::StrAppend(text, quote, sibling.value ? absl::Base64Escape(*sibling.value) : "null", quote,
                  R"(,"written_ms":)", sibling.written_ms, "}");
}

// `json` has the members that go beside the result's own.
void AppendResult(const KeyOperation& operation, const KeyResult& result, nlohmann::json json,
                  std::string* text) {
  const int status = StatusOf(result);
  if (status == 200 || status == 404 || status == 412) json["context"] = result.state.context;
  if (result.problem) {
    json["error"] = result.problem->code;
    json["message"] = result.problem->message;
  } else if (operation.writes()) {
    json["current"] = result.is_current;
    if (operation.verb == KeyOperation::Verb::kDelete) json["deleted"] = result.deleted;
  }
  *text += TextOfJson(json);
  if (result.problem || operation.writes()) return;
  text->back() = ',';
  *text += R"("values":[)";
  for (const Sibling& sibling : result.state.siblings) {
    if (text->back() != '[') *text += ',';
    AppendSibling(sibling, text);
  }
  *text += "]}";
}

void AddEntityTag(const std::string& context, HttpResponse* response) {
  if (!context.empty()) response->headers.emplace_back("ETag", '"' + context + '"');
}

}  // namespace

HttpResponse ResponseOfOperation(const KeyOperation& operation, const KeyResult& result) {
  std::string text;
  AppendResult(operation, result, {}, &text);
  HttpResponse response = JsonResponse(StatusOf(result), std::move(text));
  const bool has_read = response.status == 412 || (response.status == 200 && !operation.writes());
  if (has_read || result.is_current) AddEntityTag(result.state.context, &response);
  return response;
}

HttpResponse BytesResponse(const KeyOperation& operation, KeyResult result) {
  if (result.problem) return ResponseOfOperation(operation, result);
  std::optional<std::string>& newest = result.state.siblings.front().value;
  if (!newest) {
    result.problem = HttpProblem{404, "not_found", "the newest sibling is a deletion"};
    return ResponseOfOperation(operation, result);
  }
  HttpResponse response{.content_type = "application/octet-stream", .body = *std::move(newest)};
  AddEntityTag(result.state.context, &response);
  response.headers.emplace_back("Kindred-Siblings", std::to_string(result.state.siblings.size()));
  return response;
}

HttpResponse ResponseOfBatch(const KeyBatch& batch, const BatchOutcome& outcome) {
  std::string text;
  if (outcome.failed) {
    const size_t i = *outcome.failed;
    const int status = StatusOf(outcome.results[i]);
    nlohmann::json json;
    if (status == 409 || status == 412) json["index"] = i;
    AppendResult(batch.operations[i], outcome.results[i], std::move(json), &text);
    return JsonResponse(status, std::move(text));
  }
  text = R"({"results":[)";
  for (size_t i = 0; i < outcome.results.size(); ++i) {
    if (i > 0) text += ',';
    const KeyResult& result = outcome.results[i];
    AppendResult(batch.operations[i], result, {{"status", StatusOf(result)}}, &text);
  }
  return JsonResponse(200, std::move(text) + "]}");
}

HttpResponse ResponseOfPage(const std::vector<std::string>& keys,
                            const std::optional<std::string>& cursor) {
  std::string text = R"({"cursor":)" + (cursor ? TextOfJson(*cursor) : "null") + R"(,"keys":[)";
  for (const std::string& key : keys)
    absl::StrAppend(&text, text.back() == '[' ? "\"" : ",\"", PercentEncode(key, "-._~:"), "\"");
  return JsonResponse(200, std::move(text) + "]}");
}

HttpResponse NumberResponse(const char* name, int64_t number) {
  return JsonResponse(200, TextOfJson({{name, number}}));
}

HttpResponse ProblemResponse(const HttpProblem& problem) {
  return HttpError(problem.status, problem.code, problem.message);
}

}  // namespace kindred
