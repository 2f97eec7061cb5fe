#include "s3/s3_settings.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "fmt/format.h"

namespace kindred {
namespace {

constexpr std::string_view kS3Scheme = "s3://";
constexpr size_t kS3KeyBytesMax = 1024;
constexpr size_t kRegionBytesMax = 64;  // libcurl's limit
constexpr int kAttemptsMax = 100;

bool IsAlnumOr(char c, std::string_view others) {
  return absl::ascii_isalnum(c) || others.find(c) != std::string_view::npos;
}

bool HasOnlyAlnumOr(std::string_view text, std::string_view others) {
  return std::ranges::all_of(text, [&](char c) { return IsAlnumOr(c, others); });
}

bool HasControlCharacter(std::string_view text) {
  return std::ranges::any_of(text, absl::ascii_iscntrl);
}

std::string UriEncode(std::string_view text, std::string_view kept) {
  std::string encoded;
  for (const char c : text) {
    encoded +=
        IsAlnumOr(c, kept) ? std::string(1, c) : fmt::format("%{:02X}", static_cast<uint8_t>(c));
  }
  return encoded;
}

bool IsEndpoint(std::string_view url) {
  if (!url.starts_with("http://") && !url.starts_with("https://")) return false;
  url.remove_prefix(url.find("//") + 2);
  return !url.empty() && IsAlnumOr(url.front(), "[") && HasOnlyAlnumOr(url, "-._~:/[]");
}

absl::Status CheckSettings(const S3Settings& settings) {
  if (settings.access_key.empty() || settings.secret_key.empty())
    return absl::InvalidArgumentError("S3 needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  if (HasControlCharacter(settings.access_key + settings.secret_key + settings.session_token))
    return absl::InvalidArgumentError("the AWS credentials contain a control character");
  if (settings.region.size() > kRegionBytesMax || !HasOnlyAlnumOr(settings.region, "-_"))
    return absl::InvalidArgumentError("AWS_REGION is not the name of a region, such as eu-west-1");
  if (!settings.endpoint.empty() && !IsEndpoint(settings.endpoint))
    return absl::InvalidArgumentError("AWS_ENDPOINT_URL is not of the form http[s]://HOST[:PORT]");
  if (settings.attempts_max < 1 || settings.attempts_max > kAttemptsMax) {
    return absl::InvalidArgumentError(
        fmt::format("AWS_MAX_ATTEMPTS is not a number from 1 to {}", kAttemptsMax));
  }
  return absl::OkStatus();
}

std::string UrlOfBucket(const S3Settings& settings, const std::string& bucket) {
  if (!settings.endpoint.empty()) return settings.endpoint + "/" + bucket;
  const std::string host = fmt::format("s3.{}.amazonaws.com{}", settings.region,
                                       settings.region.starts_with("cn-") ? ".cn" : "");
  // The certificates of AWS cover only one more label of a host name.
  const bool is_label = HasOnlyAlnumOr(bucket, "-") && bucket == absl::AsciiStrToLower(bucket);
  return "https://" + (is_label ? bucket + "." + host : host + "/" + bucket);
}

}  // namespace

// Also with one slash, which is then refused. As a path it would put backups on the local disk.
bool IsS3Url(std::string_view path) { return path.starts_with("s3:/") || path.starts_with("S3:/"); }

absl::StatusOr<S3Url> S3Url::Parse(std::string_view text) {
  text = IsS3Url(text) && text.substr(2).starts_with("://") ? text.substr(kS3Scheme.size()) : "";
  const std::string_view bucket = text.substr(0, text.find('/'));
  if (bucket.empty() || !absl::ascii_isalnum(bucket.front()) || !HasOnlyAlnumOr(bucket, "-._")) {
    return absl::InvalidArgumentError(
        "an S3 URL is s3://BUCKET/PATH; the endpoint and the credentials are AWS_* variables");
  }
  const std::string key(text.substr(std::min(text.size(), bucket.size() + 1)));
  // Servers and proxies normalize such paths, each in its own way.
  const std::string path = "/" + key + (key.empty() || key.ends_with('/') ? "" : "/");
  for (const char* odd : {"//", "/./", "/../"}) {
    if (path.find(odd) != std::string::npos)
      return absl::InvalidArgumentError(fmt::format("an S3 path cannot contain {}", odd));
  }
  if (key.size() > kS3KeyBytesMax || HasControlCharacter(key)) {
    return absl::InvalidArgumentError(
        fmt::format("an S3 path has at most {} bytes, and no control characters", kS3KeyBytesMax));
  }
  return S3Url{std::string(bucket), key};
}

std::string S3Url::Text() const {
  return fmt::format("{}{}{}{}", kS3Scheme, bucket, key.empty() ? "" : "/", key);
}

absl::StatusOr<S3Settings> S3Settings::Read(absl::FunctionRef<const char*(const char*)> variable) {
  // A secret that was made from a file often ends with a line feed.
  const auto first_of = [&](std::initializer_list<const char*> names) {
    for (const char* name : names) {
      const char* value = variable(name);
      if (value != nullptr && *value != '\0') return std::string(absl::StripAsciiWhitespace(value));
    }
    return std::string();
  };
  S3Settings settings{.access_key = first_of({"AWS_ACCESS_KEY_ID"}),
                      .secret_key = first_of({"AWS_SECRET_ACCESS_KEY"}),
                      .session_token = first_of({"AWS_SESSION_TOKEN"}),
                      .region = first_of({"AWS_REGION", "AWS_DEFAULT_REGION"}),
                      .endpoint = first_of({"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"}),
                      .ca_bundle = first_of({"AWS_CA_BUNDLE"})};
  if (settings.region.empty()) settings.region = "us-east-1";
  const std::string attempts = first_of({"AWS_MAX_ATTEMPTS"});
  if (!attempts.empty() && !absl::SimpleAtoi(attempts, &settings.attempts_max))
    settings.attempts_max = 0;
  if (absl::Status status = CheckSettings(settings); !status.ok()) return status;
  while (settings.endpoint.ends_with('/')) settings.endpoint.pop_back();
  return settings;
}

std::string S3Settings::HttpUrl(const S3Url& object, const S3Query& query) const {
  std::string url = UrlOfBucket(*this, object.bucket) + "/" + UriEncode(object.key, "-._~/");
  char separator = '?';
  for (const auto& [name, value] : query)
    url += fmt::format("{}{}={}", std::exchange(separator, '&'), name, UriEncode(value, "-._~"));
  return url;
}

}  // namespace kindred
