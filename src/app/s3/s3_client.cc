#include "s3/s3_client.h"

#include <algorithm>
#include <chrono>
#include <ctime>
#include <thread>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/random.h"
#include "fmt/format.h"
#include "s3/s3_signature.h"
#include "system/wall_clock.h"
#include "tools/interrupt.h"

namespace kindred {
namespace {

constexpr uint64_t kFirstBackoffMs = 100;
constexpr uint64_t kBackoffMsMax = 10'000;
constexpr size_t kS3MessageBytesMax = 500;
constexpr int kListingPagesMax = 2000;  // a longer listing is an error

// Transient, although their HTTP status does not say so.
constexpr std::string_view kTransientCodes[] = {
    "ConditionalRequestConflict", "IncompleteBody",           "InternalError",
    "OperationAborted",           "RequestTimeout",           "SlowDown",
    "ServiceUnavailable",         "XAmzContentSHA256Mismatch"};

constexpr std::pair<std::string_view, std::string_view> kAdviceByCode[] = {
    {"AuthorizationHeaderMalformed", "check AWS_REGION"},
    {"ExpiredToken", "renew AWS_SESSION_TOKEN"},
    {"IncompleteBody", "MinIO also answers so when its disk is full"},
    {"InvalidAccessKeyId", "check AWS_ACCESS_KEY_ID"},
    {"InvalidPart", "if the server needs parts of equal size, set KINDRED_S3_PART_MIB"},
    {"InvalidToken", "check AWS_SESSION_TOKEN"},
    {"InvalidTokenId", "check AWS_SESSION_TOKEN"},
    {"NoSuchBucket", "create the bucket first"},
    {"RequestTimeTooSkewed", "check this machine's clock"},
    {"SignatureDoesNotMatch", "check AWS_SECRET_ACCESS_KEY"}};

std::string ErrorCodeOf(const S3Response& response) {
  return response.is_success() ? "" : ParseS3Error(response.body).value_or(S3Error()).code;
}

// Backblaze B2 says so with the status 501, and Google Cloud Storage with 400.
bool IsNotImplemented(const S3Response& response) {
  return response.http_status == 501 || ErrorCodeOf(response) == "NotImplemented";
}

// Servers have many codes for an expired token, and the reply to HEAD has none.
bool MayBeExpiredToken(const S3Response& response) {
  return response.http_status == 400 || response.http_status == 401 || response.http_status == 403;
}

bool CreatesObject(const S3Request& request) {
  return request.method == "POST" ? request.query.contains("uploads")
                                  : request.method == "PUT" && request.query.empty();
}

bool IsCutOff(const S3Request& request, const S3Response& response) {
  if (request.method == "POST" || request.object.key.empty())
    return !IsWellFormedXml(response.body);
  return request.method == "GET" && !response.is_delimited;
}

std::string KindOfCondition(const S3Request& request) {
  return request.method + " " + request.condition.substr(0, request.condition.find(':'));
}

std::vector<std::string> HeadersToSign(const S3Request& request, const S3Settings& settings) {
  std::vector<std::string> headers = request.headers;
  if (request.method == "PUT" || request.method == "POST")
    headers.emplace_back("content-type: application/octet-stream");
  if (!CreatesObject(request) || settings.encryption.empty()) return headers;
  headers.push_back("x-amz-server-side-encryption: " + settings.encryption);
  if (!settings.kms_key.empty())
    headers.push_back("x-amz-server-side-encryption-aws-kms-key-id: " + settings.kms_key);
  return headers;
}

absl::StatusCode StatusCodeOf(const S3Response& response, std::string_view code) {
  if (response.has_transient_status() || std::ranges::count(kTransientCodes, code) > 0)
    return absl::StatusCode::kUnavailable;
  if (response.http_status == 412) return absl::StatusCode::kAborted;
  if (code == "NoSuchKey" || code == "NoSuchUpload") return absl::StatusCode::kNotFound;
  return absl::StatusCode::kFailedPrecondition;
}

absl::Status StatusOfResponse(const S3Request& request, const S3Response& response,
                              const S3Settings& settings, const S3Credentials& credentials) {
  const bool is_success = response.is_success();
  if (is_success && IsCutOff(request, response))
    return absl::UnavailableError("the reply is cut off, or is not that of an S3 server");
  // CompleteMultipartUpload sends the status 200 before it knows its result.
  if (is_success && request.method != "POST") return absl::OkStatus();
  const std::optional<S3Error> parsed = ParseS3Error(response.body);
  if (is_success && !parsed.has_value()) return absl::OkStatus();
  const S3Error error = parsed.value_or(S3Error());
  std::string text = fmt::format("HTTP status {}", response.http_status);
  if (parsed.has_value()) text = fmt::format("{} ({}, {})", error.message, error.code, text);
  // A server may quote the request, which has the token. It never sees the secret key.
  text = absl::StrReplaceAll(text, {{credentials.session_token, "***"}});
  if (error.code == "AccessDenied" && CreatesObject(request) && settings.encryption.empty())
    text += "; if the bucket demands an encryption header, set KINDRED_S3_SSE";
  for (const auto& [code, advice] : kAdviceByCode) {
    if (code == error.code) text += fmt::format("; {}", advice);
  }
  if (response.http_status == 507) text += "; the server's disk is full";
  if (!response.bucket_region.empty() && response.bucket_region != settings.region)
    text += fmt::format("; the bucket needs AWS_REGION={}", response.bucket_region);
  return {StatusCodeOf(response, error.code), text};
}

absl::Status WithContext(const S3Request& request, const absl::Status& status) {
  std::string why(status.message());
  why.resize(std::min(why.size(), kS3MessageBytesMax));
  std::ranges::replace_if(why, absl::ascii_iscntrl, ' ');
  const char* participle = request.object.key.empty()                            ? "listed"
                           : request.method == "GET" || request.method == "HEAD" ? "read"
                           : request.method == "DELETE"                          ? "removed"
                                                                                 : "written";
  // To callers, Unavailable would mean that a node of the cluster is down.
  return {absl::IsUnavailable(status) ? absl::StatusCode::kFailedPrecondition : status.code(),
          fmt::format("{} cannot be {}: {}", request.object.Text(), participle, why)};
}

// Sleeps for between half of the time and all of it.
void BackOff(uint64_t time_ms) {
  const uint64_t until_ms = SteadyTimeMs() + time_ms - Random(SteadyClockUs()).Below(time_ms / 2);
  while (SteadyTimeMs() < until_ms && !IsInterrupted())
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
}

}  // namespace

absl::Status MalformedS3Reply(const S3Url& object) {
  return absl::FailedPreconditionError(object.Text() + ": the reply is not that of an S3 server");
}

bool S3Client::HasDroppedConditions() {
  std::lock_guard lock(mutex_);
  return !dropped_conditions_.empty();
}

absl::StatusOr<S3Response> S3Client::Exchange(const S3Request& request,
                                              const S3Credentials& credentials) {
  std::vector<std::string> headers = HeadersToSign(request, settings_);
  S3Connection connection = [&] {
    std::lock_guard lock(mutex_);
    if (!request.condition.empty() && !dropped_conditions_.contains(KindOfCondition(request)))
      headers.push_back(request.condition);
    if (idle_.empty()) idle_.emplace_back();
    S3Connection last = std::move(idle_.back());
    idle_.pop_back();
    return last;
  }();
  const std::string url = settings_.HttpUrl(request.object, request.query);
  headers = WithSignature(credentials, settings_.region, request.method, url, headers, request.body,
                          std::time(nullptr));
  auto response = connection.Send(
      settings_, {request.method, url, headers, request.body, request.is_best_effort});
  std::lock_guard lock(mutex_);
  idle_.push_back(std::move(connection));
  return response;
}

// Within one attempt it may drop the condition, and renew the credentials, each once.
absl::StatusOr<S3Response> S3Client::SendOnce(const S3Request& request) {
  bool may_drop = !request.condition.empty(), may_renew = credentials_.can_renew();
  while (!IsInterrupted() || request.is_best_effort) {
    const auto credentials = credentials_.Get(request.is_best_effort);
    if (!credentials.ok()) return credentials.status();
    auto response = Exchange(request, *credentials);
    if (!response.ok()) return response;
    if (IsNotImplemented(*response) && std::exchange(may_drop, false)) {
      std::lock_guard lock(mutex_);
      dropped_conditions_.insert(KindOfCondition(request));
      continue;
    }
    absl::Status status = StatusOfResponse(request, *response, settings_, *credentials);
    if (status.ok()) return response;
    if (absl::IsUnavailable(status) || !MayBeExpiredToken(*response) ||
        !std::exchange(may_renew, false))
      return status;
    credentials_.OnRejected(*credentials);
  }
  return absl::CancelledError("interrupted");
}

absl::StatusOr<S3Response> S3Client::Send(const S3Request& request) {
  uint64_t backoff_ms = kFirstBackoffMs;
  // Any of them may name the cause.
  std::vector<std::string> errors;
  for (int attempts = 1;; ++attempts) {
    auto response = SendOnce(request);
    if (response.ok()) return response;
    if (!absl::IsUnavailable(response.status())) return WithContext(request, response.status());
    const std::string error(response.status().message());
    std::erase(errors, error);
    errors.insert(errors.begin(), error);
    if (request.is_best_effort || attempts == settings_.attempts_max)
      return WithContext(request, absl::UnavailableError(absl::StrJoin(errors, "; before that: ")));
    BackOff(backoff_ms);
    backoff_ms = std::min(2 * backoff_ms, kBackoffMsMax);
  }
}

absl::StatusOr<std::vector<S3Listing::Entry>> S3Client::List(const S3Url& prefix, S3Query query) {
  query["prefix"] = prefix.key;
  std::vector<S3Listing::Entry> entries;
  S3Query next;
  for (int pages = 0; pages < kListingPagesMax; ++pages) {
    next.insert(query.begin(), query.end());
    const auto response = Send({"GET", {prefix.bucket, ""}, next});
    if (!response.ok()) return response.status();
    std::optional<S3Listing> page = ParseS3Listing(response->body);
    if (!page.has_value()) return MalformedS3Reply(prefix);
    for (S3Listing::Entry& entry : page->entries) {
      if (entry.key.starts_with(prefix.key)) entries.push_back(std::move(entry));
    }
    if (page->next.empty()) return entries;
    next = page->next;
  }
  return absl::FailedPreconditionError(prefix.Text() + " has too many objects to be listed");
}

}  // namespace kindred
