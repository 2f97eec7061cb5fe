#include "http/http_codec.h"

#include <algorithm>
#include <boost/beast/core/buffers_range.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <ctime>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "fmt/chrono.h"
#include "fmt/format.h"
#include "http/http_limits.h"

namespace kindred {
namespace {

namespace http = boost::beast::http;

HttpResponse ErrorOfParser(const boost::beast::error_code& error) {
  if (error == http::error::body_limit) {
    return HttpError(413, "too_large", fmt::format("the body exceeds {} bytes", kHttpBodyBytesMax));
  }
  return HttpError(400, "bad_request", "malformed HTTP: " + error.message());
}

}  // namespace

struct HttpReader::State {
  Status Fail(HttpResponse response) {
    error = std::move(response);
    return Status::kError;
  }

  Status FailAsTooLarge() {
    const int status = parser.get().target().empty() ? 414 : 431;
    return Fail(
        HttpError(status, "too_large",
                  fmt::format("the request line and headers exceed {} bytes", kHttpHeadBytesMax)));
  }

  // Beast would read a body that is not chunked as the next request, and take one that has a
  // further coding for the content itself.
  Status EndHead() {
    if (head_bytes > kHttpHeadBytesMax) return FailAsTooLarge();
    const auto& message = parser.get();
    const size_t lines = message.count(http::field::transfer_encoding);
    if (lines == 0) return Status::kHead;
    if (message.version() == 10) {
      return Fail(HttpError(400, "bad_request", "HTTP/1.0 has no Transfer-Encoding"));
    }
    constexpr std::string_view kOnlyChunked = "the only supported Transfer-Encoding is chunked";
    if (!parser.chunked()) return Fail(HttpError(400, "bad_request", kOnlyChunked));
    const std::string codings(message[http::field::transfer_encoding]);
    const std::vector<std::string_view> list = SplitHeaderList(codings);
    if (lines == 1 && list.size() == 1 &&
        absl::AsciiStrToLower(std::string(list[0])) == "chunked") {
      return Status::kHead;
    }
    return Fail(HttpError(501, "not_implemented", kOnlyChunked));
  }

  http::request_parser<http::string_body> parser;
  size_t head_bytes = 0;
  HttpResponse error;
};

HttpReader::HttpReader() : state_(std::make_unique<State>()) {
  state_->parser.header_limit(kHttpHeadBytesMax);
  state_->parser.body_limit(kHttpBodyBytesMax);
}

HttpReader::~HttpReader() = default;

// Beast limits neither the sum of headers that arrive in pieces, nor chunk extensions and trailers.
// So it gets a bounded piece at a time, of which it has to use something.
HttpReader::Status HttpReader::Read(std::string_view* input) {
  auto& parser = state_->parser;
  while (!parser.is_done()) {
    if (input->empty()) return Status::kNeedMore;
    const bool in_head = !parser.is_header_done();
    const std::string_view piece = input->substr(0, kHttpHeadBytesMax);
    boost::beast::error_code error;
    const size_t used = parser.put(boost::asio::const_buffer(piece.data(), piece.size()), error);
    input->remove_prefix(used);
    if (error == http::error::header_limit) return state_->FailAsTooLarge();
    if (error && error != http::error::need_more) return state_->Fail(ErrorOfParser(error));
    if (in_head) state_->head_bytes += used;
    if (in_head && parser.is_header_done()) return state_->EndHead();
    const bool is_stuck = used == 0 && piece.size() == kHttpHeadBytesMax;
    if (is_stuck || state_->head_bytes > kHttpHeadBytesMax) return state_->FailAsTooLarge();
    if (used == 0) return Status::kNeedMore;
  }
  return Status::kComplete;
}

HttpRequest HttpReader::Head() const {
  const auto& message = state_->parser.get();
  HttpRequest request;
  request.method = std::string(message.method_string());
  request.path = std::string(message.target());
  request.is_http_1_0 = message.version() == 10;
  std::map<std::string, std::string> headers;
  for (const auto& field : message) {
    const auto [header, is_new] =
        headers.try_emplace(absl::AsciiStrToLower(std::string(field.name_string())));
    header->second.append(is_new ? "" : ", ").append(field.value().data(), field.value().size());
  }
  request.headers.assign(headers.begin(), headers.end());
  return request;
}

// A client of HTTP/1.0 would have to be told that the connection stays open.
bool HttpReader::keep_alive() const {
  return state_->parser.keep_alive() && state_->parser.get().version() == 11;
}

bool HttpReader::is_complete() const { return state_->parser.is_done(); }
std::string HttpReader::TakeBody() { return std::move(state_->parser.get().body()); }
const HttpResponse& HttpReader::error() const { return state_->error; }
size_t HttpReader::body_bytes() const { return state_->parser.get().body().size(); }

std::string EncodeHttpResponse(const HttpResponse& response, bool keep_alive, bool with_body,
                               uint64_t unix_seconds) {
  http::fields fields;
  const std::tm now = fmt::gmtime(static_cast<std::time_t>(unix_seconds));
  fields.set(http::field::date, fmt::format("{:%a, %d %b %Y %H:%M:%S} GMT", now));
  if (response.status != 304) {
    fields.set(http::field::content_type, response.content_type);
    fields.set(http::field::content_length, std::to_string(response.body.size()));
  }
  fields.set(http::field::cache_control, "no-store");
  // A stored value must not run as a page or a script, here or in another site's page.
  fields.set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'");
  fields.set("Cross-Origin-Resource-Policy", "same-origin");
  fields.set("X-Content-Type-Options", "nosniff");
  if (!keep_alive) fields.set(http::field::connection, "close");
  for (auto [name, value] : response.headers) {
    const auto ends_line = [](char c) { return c == '\r' || c == '\n'; };
    std::ranges::replace_if(value, ends_line, ' ');
    fields.set(name, value);
  }

  std::string bytes;
  const http::fields::writer head(fields, 11, static_cast<unsigned>(response.status));
  for (const auto buffer : boost::beast::buffers_range(head.get())) {
    bytes.append(static_cast<const char*>(buffer.data()), buffer.size());
  }
  if (with_body) bytes += response.body;
  return bytes;
}

}  // namespace kindred
