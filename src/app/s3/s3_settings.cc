#include "s3/s3_settings.h"

#include <arpa/inet.h>

#include <algorithm>
#include <initializer_list>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "fmt/format.h"
#include "url/percent_encoding.h"
#include "url/url.h"

namespace kindred {
namespace {

constexpr std::string_view kS3Scheme = "s3://";
constexpr size_t kS3KeyBytesMax = 1024;
constexpr size_t kRegionBytesMax = 64;
constexpr int kAttemptsMax = 100;
constexpr size_t kPartMibMin = 5;  // S3's limit
constexpr size_t kPartMibMax = 512;
constexpr size_t kR2PartMib = 64;

using VariableLookup = absl::FunctionRef<const char*(const char*)>;

// A secret that was made from a file often ends with a line feed.
std::string FirstVariableOf(VariableLookup variable, std::initializer_list<const char*> names) {
  for (const char* name : names) {
    const char* value = variable(name);
    if (value != nullptr && *value != '\0') return std::string(absl::StripAsciiWhitespace(value));
  }
  return {};
}

bool HasOnlyAlnumOr(std::string_view text, std::string_view others) {
  return std::ranges::all_of(
      text, [&](char c) { return absl::ascii_isalnum(c) || others.find(c) != others.npos; });
}

bool HasControlCharacter(std::string_view text) {
  return std::ranges::any_of(text, absl::ascii_iscntrl);
}

// The signature covers the path as it is written, so it must need no encoding.
bool IsEndpoint(const std::string& text) {
  return (text.starts_with("http://") || text.starts_with("https://")) &&
         HasOnlyAlnumOr(text, "-._~:/[]") && Url::Parse(text).has_value();
}

std::string AwsHost(std::string_view service, const std::string& region) {
  return fmt::format("{}.{}.amazonaws.com{}", service, region,
                     region.starts_with("cn-") ? ".cn" : "");
}

// As in the AWS SDKs, a token goes without TLS only to loopback and to the agents of ECS and EKS.
bool IsContainerEndpoint(const std::string& text) {
  constexpr std::string_view kHosts[] = {"localhost", "[::1]", "169.254.170.2", "169.254.170.23",
                                         "[fd00:ec2::23]"};
  const std::optional<Url> url = Url::Parse(text);
  if (!url || url->scheme != "http") return url && url->scheme == "https";
  in_addr address = {};
  return std::ranges::count(kHosts, url->host) > 0 ||
         (url->host.starts_with("127.") && inet_pton(AF_INET, url->host.c_str(), &address) == 1);
}

absl::Status ReadWebIdentity(VariableLookup variable, const std::string& region,
                             CredentialsEndpoint* sts) {
  sts->url = FirstVariableOf(variable, {"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"});
  if (sts->url.empty()) sts->url = "https://" + AwsHost("sts", region);
  sts->role = FirstVariableOf(variable, {"AWS_ROLE_ARN"});
  sts->session_name = FirstVariableOf(variable, {"AWS_ROLE_SESSION_NAME"});
  if (sts->session_name.empty()) sts->session_name = "kindred";
  if (sts->role.empty())
    return absl::InvalidArgumentError("AWS_WEB_IDENTITY_TOKEN_FILE needs AWS_ROLE_ARN");
  if (IsEndpoint(sts->url)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "AWS_ENDPOINT_URL_STS is not of the form http[s]://HOST[:PORT]");
}

absl::Status ReadContainerEndpoint(VariableLookup variable, CredentialsEndpoint* agent) {
  const std::string path = FirstVariableOf(variable, {"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"});
  if (!path.empty() && !path.starts_with('/'))
    return absl::InvalidArgumentError("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI must begin with /");
  agent->url = path.empty() ? FirstVariableOf(variable, {"AWS_CONTAINER_CREDENTIALS_FULL_URI"})
                            : "http://169.254.170.2" + path;
  agent->token_file = FirstVariableOf(variable, {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"});
  agent->token = FirstVariableOf(variable, {"AWS_CONTAINER_AUTHORIZATION_TOKEN"});
  if (agent->url.empty()) {
    return absl::InvalidArgumentError(
        "S3 needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, AWS_WEB_IDENTITY_TOKEN_FILE, or "
        "AWS_CONTAINER_CREDENTIALS_FULL_URI");
  }
  if (IsContainerEndpoint(agent->url)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "AWS_CONTAINER_CREDENTIALS_FULL_URI must use https, or name loopback or the agent of ECS or "
      "EKS");
}

// In the order of the AWS SDKs.
absl::Status ReadCredentials(VariableLookup variable, S3Settings* settings) {
  const S3Credentials given{FirstVariableOf(variable, {"AWS_ACCESS_KEY_ID"}),
                            FirstVariableOf(variable, {"AWS_SECRET_ACCESS_KEY"}),
                            FirstVariableOf(variable, {"AWS_SESSION_TOKEN"})};
  if (given.access_key.empty() != given.secret_key.empty())
    return absl::InvalidArgumentError("S3 needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  if (!given.access_key.empty()) {
    settings->credentials = given;
    if (given.IsValid()) return absl::OkStatus();
    return absl::InvalidArgumentError("the AWS credentials contain a control character");
  }
  CredentialsEndpoint& endpoint = settings->credentials_endpoint;
  endpoint.token_file = FirstVariableOf(variable, {"AWS_WEB_IDENTITY_TOKEN_FILE"});
  return endpoint.token_file.empty() ? ReadContainerEndpoint(variable, &endpoint)
                                     : ReadWebIdentity(variable, settings->region, &endpoint);
}

absl::Status ReadEncryption(VariableLookup variable, S3Settings* settings) {
  std::string& mode = settings->encryption;
  mode = FirstVariableOf(variable, {"KINDRED_S3_SSE"});
  settings->kms_key = FirstVariableOf(variable, {"KINDRED_S3_SSE_KMS_KEY_ID"});
  if (mode.empty() && !settings->kms_key.empty()) mode = "aws:kms";
  if (!mode.empty() && mode != "AES256" && mode != "aws:kms" && mode != "aws:kms:dsse")
    return absl::InvalidArgumentError("KINDRED_S3_SSE is not AES256, aws:kms or aws:kms:dsse");
  if (mode == "AES256" && !settings->kms_key.empty())
    return absl::InvalidArgumentError("KINDRED_S3_SSE_KMS_KEY_ID needs KINDRED_S3_SSE=aws:kms");
  if (std::ranges::all_of(settings->kms_key, absl::ascii_isgraph)) return absl::OkStatus();
  return absl::InvalidArgumentError("KINDRED_S3_SSE_KMS_KEY_ID is not the id or ARN of a key");
}

// R2 refuses parts of different sizes only when all are uploaded, so it is known by its name.
absl::Status ReadPartSize(VariableLookup variable, S3Settings* settings) {
  const std::optional<Url> url = Url::Parse(settings->endpoint);
  const bool is_r2 = url && url->host.ends_with(".r2.cloudflarestorage.com");
  size_t mib = is_r2 ? kR2PartMib : 0;
  const std::string text = FirstVariableOf(variable, {"KINDRED_S3_PART_MIB"});
  if (!text.empty() && (!absl::SimpleAtoi(text, &mib) || mib < kPartMibMin || mib > kPartMibMax)) {
    return absl::InvalidArgumentError(
        fmt::format("KINDRED_S3_PART_MIB is not a number from {} to {}", kPartMibMin, kPartMibMax));
  }
  settings->part_bytes = mib << 20;
  return absl::OkStatus();
}

absl::Status CheckSettings(const S3Settings& settings) {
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
  const std::string host = AwsHost("s3", settings.region);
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

std::string EncodeS3Query(const S3Query& query) {
  std::string text;
  for (const auto& [name, value] : query)
    text += fmt::format("{}{}={}", text.empty() ? "" : "&", name, PercentEncode(value, "-._~"));
  return text;
}

bool S3Credentials::IsValid() const {
  return !access_key.empty() && !secret_key.empty() &&
         !HasControlCharacter(access_key + secret_key + session_token);
}

absl::StatusOr<S3Settings> S3Settings::Read(VariableLookup variable) {
  S3Settings settings;
  settings.endpoint = FirstVariableOf(variable, {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"});
  settings.ca_bundle = FirstVariableOf(variable, {"AWS_CA_BUNDLE"});
  settings.region = FirstVariableOf(variable, {"AWS_REGION", "AWS_DEFAULT_REGION"});
  if (settings.region.empty()) settings.region = "us-east-1";
  const std::string attempts = FirstVariableOf(variable, {"AWS_MAX_ATTEMPTS"});
  if (!attempts.empty() && !absl::SimpleAtoi(attempts, &settings.attempts_max))
    settings.attempts_max = 0;
  if (absl::Status status = CheckSettings(settings); !status.ok()) return status;
  for (const auto read : {ReadCredentials, ReadEncryption, ReadPartSize}) {
    if (absl::Status status = read(variable, &settings); !status.ok()) return status;
  }
  while (settings.endpoint.ends_with('/')) settings.endpoint.pop_back();
  return settings;
}

std::string S3Settings::HttpUrl(const S3Url& object, const S3Query& query) const {
  std::string url = UrlOfBucket(*this, object.bucket) + "/" + PercentEncode(object.key, "-._~/");
  if (!query.empty()) url += "?" + EncodeS3Query(query);
  return url;
}

}  // namespace kindred
