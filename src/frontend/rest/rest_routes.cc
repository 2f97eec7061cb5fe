#include "rest/rest_routes.h"

#include <algorithm>
#include <utility>

#include "rest/key_listing.h"
#include "rest/operation_run.h"
#include "rest/preconditions.h"
#include "rest/request_parsing.h"
#include "rest/result_json.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

// A session ends at an argument or a command that is too long. A command has a key, a value, and
// little else.
size_t ArgumentBytesMax(HttpExchange& exchange) {
  const Server& server = exchange.session().server();
  return std::min(server.value_bytes_max(), server.query_buffer_bytes_max() / 3);
}

void RespondToGet(HttpExchange& exchange, const KeyOperation& get, KeyResult result) {
  const std::string context = result.state.context;
  HttpResponse response = AcceptsBytes(exchange.request()) ? BytesResponse(get, std::move(result))
                                                           : ResponseOfOperation(get, result);
  response.headers.emplace_back("Vary", "Accept");
  RespondUnderConditions(exchange, context, std::move(response));
}

template <KeyOperation::Verb kVerb>
void ServeKey(HttpExchange& exchange) {
  KeyBatch batch;
  batch.operations.push_back(ParseOperation(exchange.request(), kVerb, ArgumentBytesMax(exchange)));
  RunBatch(exchange, std::move(batch),
           [](HttpExchange& same, const KeyBatch& one, BatchOutcome outcome) {
             const KeyOperation& operation = one.operations.front();
             KeyResult& result = outcome.results.front();
             if (operation.writes()) return same.Respond(ResponseOfOperation(operation, result));
             RespondToGet(same, operation, std::move(result));
           });
}

void ServeBatch(HttpExchange& exchange) {
  RunBatch(exchange, ParseBatch(exchange.request(), ArgumentBytesMax(exchange)),
           [](HttpExchange& same, const KeyBatch& batch, const BatchOutcome& outcome) {
             same.Respond(ResponseOfBatch(batch, outcome));
           });
}

// The response has the command's integer reply under `name`.
void RunForNumber(HttpExchange& exchange, const HttpExchange::Command& command, const char* name) {
  exchange.Run({command}, [name](HttpExchange& same, const HttpExchange::Replies& replies) {
    const ReplyNode& reply = replies.front();
    same.Respond(reply.type == ReplyNode::Type::kError ? HttpErrorOfReply(reply.text, reply.failure)
                                                       : NumberResponse(name, reply.integer));
  });
}

void ServeIncr(HttpExchange& exchange) {
  const HttpRequest& request = exchange.request();
  RunForNumber(exchange, {"INCRBY", request.key, std::to_string(ParseIncrement(request))}, "value");
}

void ServeAppend(HttpExchange& exchange) {
  const HttpRequest& request = exchange.request();
  RunForNumber(exchange, {"APPEND", request.key, ParseSuffix(request, ArgumentBytesMax(exchange))},
               "length");
}

// `serve` throws BadRequest only before it has run anything.
HttpRoute RestRoute(std::string_view method, std::string_view path, void (*serve)(HttpExchange&)) {
  return {.method = method, .path = path, .handle = [serve](HttpExchange& exchange) {
            try {
              serve(exchange);
            } catch (const BadRequest& bad) {
              exchange.Respond(ProblemResponse(bad.problem));
            }
          }};
}

}  // namespace

HttpRoutes RestRoutes() {
  return {
      RestRoute("GET", "/kv", ListKeys),
      RestRoute("GET", "/kv/{key}", ServeKey<KeyOperation::Verb::kGet>),
      RestRoute("PUT", "/kv/{key}", ServeKey<KeyOperation::Verb::kPut>),
      RestRoute("DELETE", "/kv/{key}", ServeKey<KeyOperation::Verb::kDelete>),
      RestRoute("POST", "/kv/{key}/incr", ServeIncr),
      RestRoute("POST", "/kv/{key}/append", ServeAppend),
      RestRoute("POST", "/batch", ServeBatch),
  };
}

}  // namespace kindred
