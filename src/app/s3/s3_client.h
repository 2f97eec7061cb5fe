// Sends requests to S3, and retries those that fail for a transient reason. So a request may take
// effect twice, and a conditional write may be refused because its first attempt has succeeded.
//
// Errors are sentences for the user, without secrets. NotFound: there is no such object or upload.
// Aborted: the request's condition does not hold. Cancelled: Ctrl-C.
//
// Blocks on the network. Any thread; one lock.
#ifndef KINDRED_S3_S3_CLIENT_H_
#define KINDRED_S3_S3_CLIENT_H_

#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "s3/s3_connection.h"
#include "s3/s3_credentials_provider.h"
#include "s3/s3_xml.h"

namespace kindred {

inline constexpr char kIfAbsent[] = "if-none-match: *";

struct S3Request {
  std::string method;
  S3Url object;
  S3Query query = {};
  std::vector<std::string> headers = {};  // "name: value"
  std::string_view body = {};             // outlives the request
  // One more header. It is left out if the server says that it does not implement it.
  std::string condition = {};
  // One short attempt, even after Ctrl-C.
  bool is_best_effort = false;
};

class S3Client {
 public:
  explicit S3Client(S3Settings settings) : settings_(std::move(settings)) {}

  const S3Settings& settings() const { return settings_; }
  bool HasDroppedConditions();

  absl::StatusOr<S3Response> Send(const S3Request& request);
  // All pages of the listing that `query` asks for, of the keys that begin with that of `prefix`.
  absl::StatusOr<std::vector<S3Listing::Entry>> List(const S3Url& prefix, S3Query query);

 private:
  absl::StatusOr<S3Response> SendOnce(const S3Request& request);
  absl::StatusOr<S3Response> Exchange(const S3Request& request, const S3Credentials& credentials);

  const S3Settings settings_;
  S3CredentialsProvider credentials_{settings_};
  Mutex mutex_;
  std::vector<S3Connection> idle_ GUARDED_BY(mutex_);
  std::set<std::string> dropped_conditions_ GUARDED_BY(mutex_);  // as in "PUT if-match"
};

absl::Status MalformedS3Reply(const S3Url& object);

}  // namespace kindred

#endif  // KINDRED_S3_S3_CLIENT_H_
