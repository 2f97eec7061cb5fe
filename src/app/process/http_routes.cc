#include "process/http_routes.h"

#include "console/console_routes.h"
#include "metrics/metrics_routes.h"
#include "rest/rest_routes.h"

namespace kindred {

HttpRoutes AllHttpRoutes(Server& server, const MeasureDisk& measure_disk) {
  HttpRoutes all;
  const auto add = [&all](const HttpRoutes& routes) {
    all.insert(all.end(), routes.begin(), routes.end());
  };
  add(ConsoleRoutes());
  add(RestRoutes());
  add(MetricsRoutes(server, measure_disk));
  return all;
}

}  // namespace kindred
