#ifndef KINDRED_HTTP_HTTP_CODEC_H_
#define KINDRED_HTTP_HTTP_CODEC_H_

// HTTP/1.1 on the wire: bytes to requests, and responses to bytes. Boost.Beast does the work, and
// no other file includes it.
//
// A reader is owned by its connection; the functions are pure.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "http/http_message.h"

namespace kindred {

// Reads one request. It stops after the headers, so that the request can be refused before its body
// is kept.
class HttpReader {
 public:
  enum class Status : uint8_t { kNeedMore, kHead, kComplete, kError };

  HttpReader();
  ~HttpReader();

  // Removes what it has used from the front of `*input`. Returns kHead once, before kComplete.
  Status Read(std::string_view* input);

  // From kHead on: the method, the headers, and in `path` the whole target. At kError, as much
  // of them as was understood.
  HttpRequest Head() const;
  bool keep_alive() const;
  bool is_complete() const;
  // At kComplete.
  std::string TakeBody();
  // At kError.
  const HttpResponse& error() const;

  size_t body_bytes() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

// `with_body` is false for HEAD.
std::string EncodeHttpResponse(const HttpResponse& response, bool keep_alive, bool with_body,
                               uint64_t unix_seconds);

}  // namespace kindred

#endif  // KINDRED_HTTP_HTTP_CODEC_H_
