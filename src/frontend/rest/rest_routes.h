#ifndef KINDRED_REST_REST_ROUTES_H_
#define KINDRED_REST_REST_ROUTES_H_

// The routes of the REST API for string keys: /kv and /batch. conf/openapi.yaml describes them.

#include "http/http_route.h"

namespace kindred {

HttpRoutes RestRoutes();

}  // namespace kindred

#endif  // KINDRED_REST_REST_ROUTES_H_
