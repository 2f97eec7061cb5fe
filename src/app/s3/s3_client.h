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
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "s3/s3_connection.h"
#include "s3/s3_xml.h"

namespace kindred {

class S3Client {
 public:
  explicit S3Client(S3Settings settings) : settings_(std::move(settings)) {}

  absl::StatusOr<S3Response> Send(const S3Request& request);
  // All pages of the listing that `query` asks for, of the keys that begin with that of `prefix`.
  absl::StatusOr<std::vector<S3Listing::Entry>> List(const S3Url& prefix, S3Query query);

 private:
  absl::StatusOr<S3Response> SendOnce(const S3Request& request);
  absl::Status WithContext(const S3Request& request, const absl::Status& status) const;

  const S3Settings settings_;
  std::mutex mutex_;
  std::vector<S3Connection> idle_;  // guarded by mutex_
};

absl::Status MalformedS3Reply(const S3Url& object);

}  // namespace kindred

#endif  // KINDRED_S3_S3_CLIENT_H_
