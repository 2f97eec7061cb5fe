#ifndef KINDRED_HTTP_HTTP_MESSAGE_H_
#define KINDRED_HTTP_HTTP_MESSAGE_H_

// An HTTP request and its response, as handlers see them. Plain values; any thread.

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/failure.h"

namespace kindred {

using HttpFields = std::vector<std::pair<std::string, std::string>>;

struct HttpRequest {
  // `name` is in lower case. Repeated headers are joined with commas.
  std::optional<std::string_view> Header(std::string_view name) const;
  std::optional<std::string_view> Query(std::string_view name) const;

  std::string method;  // "GET"
  std::string path;    // As it was sent, without the query.
  std::string key;     // The decoded bytes in the place of the route's {key}.
  HttpFields query;    // Decoded.
  HttpFields headers;
  std::string body;
  bool is_http_1_0 = false;
};

struct HttpResponse {
  int status = 200;
  std::string content_type = "application/json";
  std::string body = {};
  // Date, Content-Length and Connection are added. So are Cache-Control: no-store and a
  // Content-Security-Policy that allows nothing, unless they are given here.
  HttpFields headers = {};
};

// The members of a header's list, trimmed and without empty ones. A separator in quotes is none.
std::vector<std::string_view> SplitHeaderList(std::string_view list, char separator = ',');

// The JSON body {"error": code, "message": message}. `message` may be any bytes.
HttpResponse HttpError(int status, std::string_view code, std::string_view message);

// The response to a command's error reply: 403 for NOPERM, 409 for WRONGTYPE, 503 if nothing was
// done, 504 if a write may still take effect, and so on.
HttpResponse HttpErrorOfReply(std::string_view error, const Failure& failure = {});

}  // namespace kindred

#endif  // KINDRED_HTTP_HTTP_MESSAGE_H_
