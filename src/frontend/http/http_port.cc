#include "http/http_port.h"

#include <utility>

#include "absl/strings/str_split.h"
#include "base/check.h"
#include "http/http_connection.h"
#include "http/http_limits.h"

namespace kindred {
namespace {

std::vector<std::string> HostPatterns(const Config& config) {
  std::vector<std::string> patterns =
      absl::StrSplit(config.GetText("http-hosts"), absl::ByAnyChar(", "), absl::SkipEmpty());
  patterns.push_back(config.advertised_host());
  for (const BindAddress& address : config.bind()) {
    // There, * means all addresses and not all names.
    if (!address.host.ends_with('*')) patterns.push_back(address.host);
  }
  return patterns;
}

}  // namespace

GatewayPort MakeHttpPort(Server& server, HttpRoutes routes) {
  for (const HttpRoute& route : routes) {
    CHECK(route.permission.empty() || server.commands().FindFullName(route.permission) != nullptr);
  }
  auto site = std::make_shared<HttpSite>();
  site->routes = std::move(routes);
  site->host_patterns = HostPatterns(server.config());
  return {.is_full = [site] { return site->connections >= kHttpConnectionsMax; },
          .make =
              [site](GatewayPort::Arrival arrival) {
                return std::make_unique<HttpConnection>(site, arrival);
              }};
}

}  // namespace kindred
