#include "rest/result_json.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "nlohmann/json.hpp"
#include "url/percent_encoding.h"

namespace kindred {
namespace {

HttpResponse JsonResponse(int status, const nlohmann::json& body) {
  HttpResponse response{.status = status};
  response.body = body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  response.body += '\n';
  return response;
}

int StatusOf(const KeyResult& result) { return result.problem ? result.problem->status : 200; }

nlohmann::json JsonOfSibling(const Sibling& sibling) {
  nlohmann::json json = {
      {"value", nullptr}, {"written_ms", sibling.written_ms}, {"ttl_ms", nullptr}};
  if (sibling.value) json["value"] = absl::Base64Escape(*sibling.value);
  if (sibling.ttl_ms) json["ttl_ms"] = *sibling.ttl_ms;
  return json;
}

nlohmann::json JsonOfResult(const KeyOperation& operation, const KeyResult& result) {
  nlohmann::json json = nlohmann::json::object();
  const int status = StatusOf(result);
  if (status == 200 || status == 404 || status == 412) json["context"] = result.state.context;
  if (result.problem) {
    json["error"] = result.problem->code;
    json["message"] = result.problem->message;
  } else if (operation.writes()) {
    json["current"] = result.is_current;
    if (operation.verb == KeyOperation::Verb::kDelete) json["deleted"] = result.deleted;
  } else {
    nlohmann::json& values = json["values"];
    for (const Sibling& sibling : result.state.siblings) values.push_back(JsonOfSibling(sibling));
  }
  return json;
}

void AddEntityTag(const std::string& context, HttpResponse* response) {
  if (!context.empty()) response->headers.emplace_back("ETag", '"' + context + '"');
}

}  // namespace

HttpResponse ResponseOfOperation(const KeyOperation& operation, const KeyResult& result) {
  HttpResponse response = JsonResponse(StatusOf(result), JsonOfResult(operation, result));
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
  if (outcome.failed) {
    const size_t i = *outcome.failed;
    const int status = StatusOf(outcome.results[i]);
    nlohmann::json json = JsonOfResult(batch.operations[i], outcome.results[i]);
    if (status == 409 || status == 412) json["index"] = i;
    return JsonResponse(status, json);
  }
  nlohmann::json json = {{"results", nlohmann::json::array()}};
  for (size_t i = 0; i < outcome.results.size(); ++i) {
    nlohmann::json result = JsonOfResult(batch.operations[i], outcome.results[i]);
    result["status"] = StatusOf(outcome.results[i]);
    json["results"].push_back(std::move(result));
  }
  return JsonResponse(200, json);
}

HttpResponse ResponseOfPage(const std::vector<std::string>& keys,
                            const std::optional<std::string>& cursor) {
  nlohmann::json json = {{"keys", nlohmann::json::array()}, {"cursor", nullptr}};
  for (const std::string& key : keys) json["keys"].push_back(PercentEncode(key, "-._~:"));
  if (cursor) json["cursor"] = *cursor;
  return JsonResponse(200, json);
}

HttpResponse NumberResponse(const char* name, int64_t number) {
  return JsonResponse(200, {{name, number}});
}

HttpResponse ProblemResponse(const HttpProblem& problem) {
  return HttpError(problem.status, problem.code, problem.message);
}

}  // namespace kindred
