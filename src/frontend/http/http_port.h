#ifndef KINDRED_HTTP_HTTP_PORT_H_
#define KINDRED_HTTP_HTTP_PORT_H_

// The HTTP port of one server, in the form that the accepting loop needs.

#include "http/http_route.h"
#include "network/gateway.h"
#include "session/server.h"

namespace kindred {

GatewayPort MakeHttpPort(Server& server, HttpRoutes routes);

}  // namespace kindred

#endif  // KINDRED_HTTP_HTTP_PORT_H_
