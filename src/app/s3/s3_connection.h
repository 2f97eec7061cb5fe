// One HTTP connection to S3, or to the source of its credentials. libcurl sends a request once, and
// follows no redirect. Blocks on the network; one thread at a time.
#ifndef KINDRED_S3_S3_CONNECTION_H_
#define KINDRED_S3_S3_CONNECTION_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "s3/s3_settings.h"

namespace kindred {

// The header with which a writer recognizes its own object after a reply was lost.
inline constexpr char kS3WriterHeader[] = "x-amz-meta-kindred-writer";
// A random value for it.
std::string NewS3WriterId();

struct CurlRequest {
  std::string method;
  std::string url;
  std::vector<std::string> headers = {};  // "name: value"
  std::string_view body = {};             // outlives the request
  bool is_best_effort = false;            // it is short, and goes on after Ctrl-C
  long timeout_s = 0;                     // 0: it may take as long as it makes progress
  bool bypasses_proxy = false;
};

struct S3Response {
  // A longer one is an error.
  static constexpr size_t kBodyBytesMax = size_t{16} << 20;

  int http_status = 0;
  std::string body;
  // From its headers; empty or 0 if there is none.
  std::string etag;
  std::string writer;
  std::string bucket_region;
  uint64_t content_length = 0;
  int64_t age_s = 0;  // of the object, by the server's clock
  // The body ends where the headers say. If they do not say, it may have been cut off.
  bool is_delimited = false;

  bool is_success() const { return http_status / 100 == 2; }
  bool has_transient_status() const;
};

class S3Connection {
 public:
  S3Connection();

  // An error means that no whole response has arrived. Unavailable: another attempt may get one.
  // Cancelled: Ctrl-C.
  absl::StatusOr<S3Response> Send(const S3Settings& settings, const CurlRequest& request);

 private:
  std::unique_ptr<void, void (*)(void*)> curl_;
};

}  // namespace kindred

#endif  // KINDRED_S3_S3_CONNECTION_H_
