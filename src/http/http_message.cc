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

HttpResponse HttpError(int status, std::string_view code, std::string_view message) {
  const nlohmann::json body = {{"error", code}, {"message", message}};
  return {.status = status,
          .body = body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n"};
}

HttpResponse HttpErrorOfReply(std::string_view error) {
  const HttpProblem problem = ProblemOfReply(error);
  return HttpError(problem.status, problem.code, problem.message);
}

}  // namespace kindred
