// The XML documents of S3 and STS. A parser returns nothing for any other text. Pure functions.
#ifndef KINDRED_S3_S3_XML_H_
#define KINDRED_S3_S3_XML_H_

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "s3/s3_settings.h"

namespace kindred {

bool IsWellFormedXml(std::string_view xml);

struct S3Error {
  std::string code;
  std::string message;
};
std::optional<S3Error> ParseS3Error(std::string_view xml);

// One page of ListObjectsV2 or ListMultipartUploads.
struct S3Listing {
  struct Entry {
    std::string key;
    std::string upload_id;
  };
  std::vector<Entry> entries;
  S3Query next;  // the parameters that ask for the next page; empty: this is the last
};
std::optional<S3Listing> ParseS3Listing(std::string_view xml);

struct TemporaryCredentials {
  S3Credentials credentials;
  std::string expiration;  // as in 2027-01-31T12:00:00Z
};
// From the reply to AssumeRoleWithWebIdentity. What it lacks is empty.
TemporaryCredentials ParseStsCredentials(std::string_view xml);

// From the reply to CreateMultipartUpload.
std::optional<std::string> ParseUploadId(std::string_view xml);

// The request of CompleteMultipartUpload, and its reply.
std::string EncodePartList(const std::vector<std::string>& etags);
bool IsUploadResult(std::string_view xml);

}  // namespace kindred

#endif  // KINDRED_S3_S3_XML_H_
