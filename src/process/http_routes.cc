#include "process/http_routes.h"

#include "rest/rest_routes.h"

namespace kindred {

HttpRoutes AllHttpRoutes([[maybe_unused]] Server& server) {
  HttpRoutes all;
  const auto add = [&all](const HttpRoutes& routes) {
    all.insert(all.end(), routes.begin(), routes.end());
  };
  add(RestRoutes());
  return all;
}

}  // namespace kindred
