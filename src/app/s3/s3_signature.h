// Signature Version 4. That of libcurl does not serve: 8.14 signs %2B in a query as a space, and
// 7.88 misorders a header whose name begins with that of another, as those for encryption do.
// Pure functions.
#ifndef KINDRED_S3_S3_SIGNATURE_H_
#define KINDRED_S3_S3_SIGNATURE_H_

#include <ctime>
#include <string>
#include <string_view>
#include <vector>

#include "s3/s3_settings.h"

namespace kindred {

// Returns `headers` and those of the signature. Each is "name: value", with the name in lower case.
// REQUIRES: `url` is from S3Settings::HttpUrl
std::vector<std::string> WithSignature(const S3Credentials& credentials, std::string_view region,
                                       std::string_view method, std::string_view url,
                                       std::vector<std::string> headers, std::string_view body,
                                       std::time_t now);

}  // namespace kindred

#endif  // KINDRED_S3_S3_SIGNATURE_H_
