// Where an object is, and how to reach it: s3:// URLs and the AWS_* variables. Credentials come
// from those variables and from nowhere else. Errors never repeat a value, which may hold a secret.
// Pure functions.
#ifndef KINDRED_S3_S3_SETTINGS_H_
#define KINDRED_S3_S3_SETTINGS_H_

#include <map>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

namespace kindred {

bool IsS3Url(std::string_view path);

// s3://BUCKET[/KEY]. As in the AWS CLI, the key is not percent-encoded.
struct S3Url {
  std::string bucket;
  std::string key;  // may be empty, or end with a slash

  static absl::StatusOr<S3Url> Parse(std::string_view text);
  std::string Text() const;
};

using S3Query = std::map<std::string, std::string>;

struct S3Settings {
  std::string access_key;
  std::string secret_key;
  std::string session_token;
  std::string region;
  std::string endpoint;  // empty: that of AWS in the region
  std::string ca_bundle;
  int attempts_max = 10;

  // `variable` is like getenv.
  static absl::StatusOr<S3Settings> Read(absl::FunctionRef<const char*(const char*)> variable);

  // In the canonical form of Signature Version 4, because libcurl 7.88 signs a URL as it is.
  std::string HttpUrl(const S3Url& object, const S3Query& query) const;
};

}  // namespace kindred

#endif  // KINDRED_S3_S3_SETTINGS_H_
