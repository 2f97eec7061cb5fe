// Signature Version 4, only for the requests that libcurl gets wrong. libcurl 8.14, which Debian 13
// has, signs %2B in a query as a space, and the continuation tokens of AWS contain plus signs.
// Pure functions.
#ifndef KINDRED_S3_S3_SIGNATURE_H_
#define KINDRED_S3_S3_SIGNATURE_H_

#include <ctime>
#include <string>
#include <string_view>
#include <vector>

#include "s3/s3_settings.h"

namespace kindred {

std::string Sha256Hex(std::string_view bytes);

// The answer is the same for all versions of libcurl, so that one test covers them all.
bool CanCurlSign(const S3Query& query);

// Returns `headers` and those of the signature. Each is "name: value", with the name in lower case.
// REQUIRES: `url` is from S3Settings::HttpUrl, and has a query
std::vector<std::string> WithSignature(const S3Settings& settings, std::string_view method,
                                       std::string_view url, std::vector<std::string> headers,
                                       std::string_view body_hash, std::time_t now);

}  // namespace kindred

#endif  // KINDRED_S3_S3_SIGNATURE_H_
