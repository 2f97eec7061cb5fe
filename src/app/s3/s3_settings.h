// Where an object is, and how to reach it: s3:// URLs and the AWS_* variables. Errors never repeat
// a value, which may hold a secret. Pure functions.
#ifndef KINDRED_S3_S3_SETTINGS_H_
#define KINDRED_S3_S3_SETTINGS_H_

#include <cstddef>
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

// Percent-encoded, for a URL or a form.
std::string EncodeS3Query(const S3Query& query);

struct S3Credentials {
  std::string access_key;
  std::string secret_key;
  std::string session_token;

  // Both keys are there, and all can stand in a header.
  bool IsValid() const;
  bool operator==(const S3Credentials&) const = default;
};

// A service that gives out temporary credentials for a token.
struct CredentialsEndpoint {
  std::string url;         // empty: there is none
  std::string token_file;  // empty: `token` is used
  std::string token;
  std::string role;  // for STS; empty: it is a container endpoint
  std::string session_name;
};

struct S3Settings {
  S3Credentials credentials;  // empty if they come from:
  CredentialsEndpoint credentials_endpoint;
  std::string region;
  std::string endpoint;  // empty: that of AWS in the region
  std::string ca_bundle;
  std::string encryption;  // empty: the bucket's default
  std::string kms_key;
  size_t part_bytes = 0;  // of an upload; 0: the parts grow
  int attempts_max = 10;

  // `variable` is like getenv.
  static absl::StatusOr<S3Settings> Read(absl::FunctionRef<const char*(const char*)> variable);

  // In the canonical form of Signature Version 4.
  std::string HttpUrl(const S3Url& object, const S3Query& query) const;
};

}  // namespace kindred

#endif  // KINDRED_S3_S3_SETTINGS_H_
