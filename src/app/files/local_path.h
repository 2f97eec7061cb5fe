// Tells the URL of an unsupported service from a local path. Otherwise a backup to gs://bucket
// would succeed, into a folder named "gs:". Any thread.
#ifndef KINDRED_FILES_LOCAL_PATH_H_
#define KINDRED_FILES_LOCAL_PATH_H_

#include <filesystem>
#include <string>
#include <system_error>

#include "absl/status/status.h"

namespace kindred {

// The error quotes only the scheme, since the rest may hold a password.
inline absl::Status CheckIsLocalPath(const std::string& path) {
  const size_t colon = path.find("://");
  if (colon == std::string::npos || path.find_first_of(":/") != colon) return absl::OkStatus();
  const std::string scheme = path.substr(0, colon + 1);
  if (std::error_code error; std::filesystem::is_directory(scheme, error)) return absl::OkStatus();
  return absl::InvalidArgumentError(scheme +
                                    "// is not supported here: name a local path, or "
                                    "s3://BUCKET/PATH with the provider in AWS_ENDPOINT_URL");
}

}  // namespace kindred

#endif  // KINDRED_FILES_LOCAL_PATH_H_
