#ifndef KINDRED_HTTP_HTTP_ROUTER_H_
#define KINDRED_HTTP_HTTP_ROUTER_H_

// Finds the route of a request. A pure function.

#include <variant>

#include "http/http_route.h"

namespace kindred {

// `request->path` is the whole target. It is split into the path, the key and the query. Without a
// route the result is the response: 400, 404, 405 or 501.
std::variant<const HttpRoute*, HttpResponse> FindRoute(const HttpRoutes& routes,
                                                       HttpRequest* request);

}  // namespace kindred

#endif  // KINDRED_HTTP_HTTP_ROUTER_H_
