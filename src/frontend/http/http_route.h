#ifndef KINDRED_HTTP_HTTP_ROUTE_H_
#define KINDRED_HTTP_HTTP_ROUTE_H_

// How a folder adds to the HTTP port: it returns rows of routes, which process/http_routes.cc
// lists.
//
// Each HTTP connection has an ordinary Session on one of the event loops. A handler runs on that
// loop, so it must not block, and the same handler may run on several loops at once. It is called
// when the request is complete, has passed the checks of Host and Origin, and has logged in.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "http/http_message.h"
#include "resp/reply_parser.h"

namespace kindred {

class Session;

// One request on its way to its response. The handler, and each continuation, ends with exactly one
// call of Respond, Run or RespondFromWorker. If the client goes away, the continuation is dropped.
class HttpExchange {
 public:
  using Command = std::vector<std::string>;
  using Replies = std::vector<ReplyNode>;
  using Then = std::function<void(HttpExchange& exchange, Replies replies)>;

  // Stays valid until the response.
  virtual const HttpRequest& request() const = 0;
  // Leads to server(), node() and user(). Commands go through Run.
  virtual Session& session() = 0;
  virtual uint64_t now_ms() const = 0;
  // The node has not found its cluster yet. Only routes of HttpAccess::kAnybody are called then.
  virtual bool loading() const = 0;

  virtual void Respond(HttpResponse response) = 0;

  // Runs the commands as one pipeline of the request's user, with the request's ?db, ?r and ?w.
  // `then` gets one RESP2 reply for each; errors are among them. REQUIRES: !commands.empty()
  virtual void Run(const std::vector<Command>& commands, Then then) = 0;

  // Calls `make` on a worker thread, for a task that would delay the loop's other clients. It may
  // use the Server, but neither the exchange nor its session.
  virtual void RespondFromWorker(std::function<HttpResponse()> make) = 0;

 protected:
  ~HttpExchange() = default;
};

enum class HttpAccess : uint8_t {
  // Needs Basic authentication unless the default user has no password. The ACL applies to the
  // commands that the handler runs, and to HttpRoute::permission.
  kUser,
  // Needs no password, no TLS and no client certificate, and is served in protected mode, while
  // loading and beyond maxclients. It runs no commands and gets no body.
  kAnybody,
};

struct HttpRoute {
  std::string_view method;  // "GET" also serves HEAD.
  std::string_view path;    // "/metrics", "/kv/{key}/incr"; {key} stands for one segment.
  HttpAccess access = HttpAccess::kUser;
  // For a handler that reads the server's state directly: a command without keys, such as "info" or
  // "slowlog|get", that the user must be allowed to run. Otherwise the response is 403.
  std::string_view permission = {};
  std::function<void(HttpExchange& exchange)> handle;
};

using HttpRoutes = std::vector<HttpRoute>;

}  // namespace kindred

#endif  // KINDRED_HTTP_HTTP_ROUTE_H_
