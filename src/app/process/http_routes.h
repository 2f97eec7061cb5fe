#ifndef KINDRED_PROCESS_HTTP_ROUTES_H_
#define KINDRED_PROCESS_HTTP_ROUTES_H_

// The list of everything that the HTTP port serves.

#include "http/http_route.h"
#include "metrics/metric_facts.h"
#include "session/server.h"

namespace kindred {

// `server` outlives the routes.
HttpRoutes AllHttpRoutes(Server& server, const MeasureDisk& measure_disk);

}  // namespace kindred

#endif  // KINDRED_PROCESS_HTTP_ROUTES_H_
