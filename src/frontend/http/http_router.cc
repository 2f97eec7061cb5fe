#include "http/http_router.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "fmt/format.h"
#include "url/percent_encoding.h"

namespace kindred {
namespace {

constexpr std::string_view kKeyPlace = "{key}";
constexpr std::string_view kKnownMethods[] = {"GET",    "HEAD",    "POST",  "PUT",
                                              "DELETE", "OPTIONS", "TRACE", "PATCH"};

// What stands in the place of {key}, or "" if the pattern has none. Nothing: it does not match.
std::optional<std::string_view> MatchPath(std::string_view pattern, std::string_view path) {
  const size_t place = pattern.find(kKeyPlace);
  if (place == std::string_view::npos) {
    return pattern == path ? std::optional(std::string_view()) : std::nullopt;
  }
  if (!path.starts_with(pattern.substr(0, place))) return std::nullopt;
  const std::string_view rest = path.substr(place);
  const std::string_view key = rest.substr(0, rest.find('/'));
  if (rest.substr(key.size()) != pattern.substr(place + kKeyPlace.size())) return std::nullopt;
  return key;
}

// "a=1&b=x+y", where + is a space. Nothing if it is malformed, or has a name twice.
std::optional<HttpFields> ParseQuery(std::string query) {
  std::ranges::replace(query, '+', ' ');
  const std::vector<std::string> parameters = absl::StrSplit(query, '&', absl::SkipEmpty());
  HttpFields fields;
  std::set<std::string> names;
  for (const std::string_view parameter : parameters) {
    const size_t equals = std::min(parameter.find('='), parameter.size());
    auto name = PercentDecode(parameter.substr(0, equals));
    auto value = PercentDecode(parameter.substr(std::min(equals + 1, parameter.size())));
    if (!name || !value || !names.insert(*name).second) return std::nullopt;
    fields.emplace_back(*std::move(name), *std::move(value));
  }
  return fields;
}

HttpResponse NoRoute(const HttpRequest& request, const std::vector<std::string_view>& methods) {
  if (std::ranges::count(kKnownMethods, request.method) == 0) {
    return HttpError(501, "not_implemented", "no path takes this method");
  }
  if (methods.empty()) {
    const char* hint = request.path.starts_with("/kv/") ? "; a / in a key is written %2F" : "";
    return HttpError(404, "no_route", fmt::format("there is no path {}{}", request.path, hint));
  }
  const std::string allowed = absl::StrJoin(methods, ", ", absl::StreamFormatter());
  HttpResponse response = HttpError(405, "method_not_allowed", "this path takes " + allowed);
  response.headers.emplace_back("Allow", allowed);
  return response;
}

}  // namespace

std::variant<const HttpRoute*, HttpResponse> FindRoute(const HttpRoutes& routes,
                                                       HttpRequest* request) {
  if (const size_t mark = request->path.find('?'); mark != std::string::npos) {
    std::optional<HttpFields> query = ParseQuery(request->path.substr(mark + 1));
    if (!query) {
      return HttpError(400, "bad_request", "the query has a malformed % escape, or a name twice");
    }
    request->query = *std::move(query);
    request->path.resize(mark);
  }
  const std::string method = request->method == "HEAD" ? "GET" : request->method;
  std::vector<std::string_view> methods;
  for (const HttpRoute& route : routes) {
    const std::optional<std::string_view> encoded = MatchPath(route.path, request->path);
    if (!encoded) continue;
    methods.push_back(route.method);
    if (route.method == "GET") methods.emplace_back("HEAD");
    if (route.method != method) continue;
    std::optional<std::string> key = PercentDecode(*encoded);
    if (!key) return HttpError(400, "bad_request", "the key has a malformed % escape");
    request->key = *std::move(key);
    return &route;
  }
  return NoRoute(*request, methods);
}

}  // namespace kindred
