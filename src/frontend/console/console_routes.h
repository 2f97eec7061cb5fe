#ifndef KINDRED_CONSOLE_CONSOLE_ROUTES_H_
#define KINDRED_CONSOLE_CONSOLE_ROUTES_H_

// The console: a page on the HTTP port, and the JSON that it polls. The page's files lie in this
// folder and are compiled in (embed.cmake); main.js is where it begins. The JSON is private to the
// page, and comes from commands that run as the request's user.
//
// Handlers run on any loop, and keep no state.

#include "http/http_route.h"

namespace kindred {

HttpRoutes ConsoleRoutes();

}  // namespace kindred

#endif  // KINDRED_CONSOLE_CONSOLE_ROUTES_H_
