// The credentials for each request: those of the variables, or temporary ones from STS or from a
// container endpoint. These are renewed after half of their life. If that fails, they stay in use
// until S3 rejects them.
//
// Errors hold no secret. Blocks on the network. Any thread; one lock.
#ifndef KINDRED_S3_S3_CREDENTIALS_PROVIDER_H_
#define KINDRED_S3_S3_CREDENTIALS_PROVIDER_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "s3/s3_settings.h"

namespace kindred {

class S3CredentialsProvider {
 public:
  // `settings` outlives it.
  explicit S3CredentialsProvider(const S3Settings& settings) : settings_(settings) {}

  bool can_renew() const { return !settings_.credentials_endpoint.url.empty(); }
  // Unavailable: another attempt may succeed.
  absl::StatusOr<S3Credentials> Get(bool is_best_effort);
  void OnRejected(const S3Credentials& credentials);

 private:
  const S3Settings& settings_;
  Mutex mutex_;
  S3Credentials current_ GUARDED_BY(mutex_);
  uint64_t renew_at_ms_ GUARDED_BY(mutex_) = 0;
};

}  // namespace kindred

#endif  // KINDRED_S3_S3_CREDENTIALS_PROVIDER_H_
