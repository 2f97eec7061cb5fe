#include "console/console_routes.h"

#include <string>

#include "console/console_data.h"
#include "console/page_files.h"

namespace kindred {
namespace {

// Only the page's own files run, it talks only to this node, and no other site may frame it. With
// Trusted Types, the browser refuses to parse any string as markup.
constexpr std::string_view kPagePolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'";

std::string ContentTypeOfFile(std::string_view path) {
  if (path.ends_with(".html")) return "text/html; charset=utf-8";
  if (path.ends_with(".css")) return "text/css; charset=utf-8";
  if (path.ends_with(".svg")) return "image/svg+xml";
  return "text/javascript; charset=utf-8";
}

HttpRoute RouteOfFile(const PageFile& file) {
  const auto serve = [&file](HttpExchange& exchange) {
    exchange.Respond({.content_type = ContentTypeOfFile(file.path),
                      .body = {file.bytes.begin(), file.bytes.end()},
                      .headers = {{"Content-Security-Policy", std::string(kPagePolicy)},
                                  {"Referrer-Policy", "no-referrer"}}});
  };
  return {.method = "GET",
          .path = file.path.ends_with("/index.html") ? "/" : file.path,
          .handle = serve};
}

}  // namespace

HttpRoutes ConsoleRoutes() {
  HttpRoutes routes = {{.method = "GET", .path = "/console/cluster", .handle = ServeCluster},
                       {.method = "GET", .path = "/console/slowlog", .handle = ServeSlowLog},
                       {.method = "GET", .path = "/console/hot", .handle = ServeHotKeys},
                       {.method = "GET", .path = "/console/indexes", .handle = ServeIndexes},
                       {.method = "GET", .path = "/console/key", .handle = ServeKey},
                       {.method = "POST", .path = "/console/merge", .handle = ServeMerge}};
  for (const PageFile& file : PageFiles()) routes.push_back(RouteOfFile(file));
  return routes;
}

}  // namespace kindred
