#ifndef KINDRED_METRICS_METRICS_ROUTES_H_
#define KINDRED_METRICS_METRICS_ROUTES_H_

// /metrics and the health checks of the HTTP port (docs/operate/monitoring.md).

#include "http/http_route.h"
#include "metrics/metric_facts.h"

namespace kindred {

// `server` outlives the routes.
HttpRoutes MetricsRoutes(Server& server, MeasureDisk measure_disk);

}  // namespace kindred

#endif  // KINDRED_METRICS_METRICS_ROUTES_H_
