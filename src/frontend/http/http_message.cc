#include "http/http_message.h"

#include "http/http_problem.h"
#include "nlohmann/json.hpp"

namespace kindred {
namespace {

std::optional<std::string_view> FindField(const HttpFields& fields, std::string_view name) {
  for (const auto& [each, value] : fields) {
    if (each == name) return value;
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string_view> HttpRequest::Header(std::string_view name) const {
  return FindField(headers, name);
}

std::optional<std::string_view> HttpRequest::Query(std::string_view name) const {
  return FindField(query, name);
}

std::vector<std::string_view> SplitHeaderList(std::string_view list, char separator) {
  std::vector<std::string_view> members;
  bool is_quoted = false;
  for (size_t begin = 0, end = 0; end <= list.size(); ++end) {
    if (end < list.size() && list[end] == '"') is_quoted = !is_quoted;
    if (end < list.size() && (is_quoted || list[end] != separator)) continue;
    const std::string_view member = list.substr(begin, end - begin);
    if (const size_t first = member.find_first_not_of(" \t"); first != std::string_view::npos) {
      members.push_back(member.substr(first, member.find_last_not_of(" \t") + 1 - first));
    }
    begin = end + 1;
  }
  return members;
}

HttpResponse HttpError(int status, std::string_view code, std::string_view message) {
  const nlohmann::json body = {{"error", code}, {"message", message}};
  return {.status = status,
          .body = body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n"};
}

HttpResponse HttpErrorOfReply(std::string_view error, const Failure& failure) {
  const HttpProblem problem = ProblemOfReply(error, failure);
  return HttpError(problem.status, problem.code, problem.message);
}

}  // namespace kindred
