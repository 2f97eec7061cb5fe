#include "s3/s3_client.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "base/random.h"
#include "fmt/format.h"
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
    {"InvalidAccessKeyId", "check AWS_ACCESS_KEY_ID"},
    {"InvalidToken", "check AWS_SESSION_TOKEN"},
    {"InvalidTokenId", "check AWS_SESSION_TOKEN"},
    {"NoSuchBucket", "create the bucket first"},
    {"RequestTimeTooSkewed", "check this machine's clock"},
    {"SignatureDoesNotMatch", "check AWS_SECRET_ACCESS_KEY"}};

absl::StatusCode StatusCodeOf(int http_status, std::string_view code) {
  constexpr int kTransientStatuses[] = {408, 429, 500, 502, 503, 504};
  if (std::ranges::count(kTransientStatuses, http_status) > 0 ||
      std::ranges::count(kTransientCodes, code) > 0)
    return absl::StatusCode::kUnavailable;
  if (http_status == 412) return absl::StatusCode::kAborted;
  if (code == "NoSuchKey" || code == "NoSuchUpload") return absl::StatusCode::kNotFound;
  return absl::StatusCode::kFailedPrecondition;
}

absl::Status StatusOfResponse(const S3Request& request, const S3Response& response,
                              const std::string& region) {
  const bool is_success = response.http_status / 100 == 2;
  // CompleteMultipartUpload sends the status 200 before it knows its result.
  if (is_success && request.method != "POST") return absl::OkStatus();
  const std::optional<S3Error> parsed = ParseS3Error(response.body);
  if (is_success && !parsed.has_value()) return absl::OkStatus();
  const S3Error error = parsed.value_or(S3Error());
  std::string text = fmt::format("HTTP status {}", response.http_status);
  if (parsed.has_value()) text = fmt::format("{} ({}, {})", error.message, error.code, text);
  for (const auto& [code, advice] : kAdviceByCode) {
    if (code == error.code) text += fmt::format("; {}", advice);
  }
  if (response.http_status == 507) text += "; the server's disk is full";
  if (!response.bucket_region.empty() && response.bucket_region != region)
    text += fmt::format("; the bucket needs AWS_REGION={}", response.bucket_region);
  return {StatusCodeOf(response.http_status, error.code), text};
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

absl::StatusOr<S3Response> S3Client::SendOnce(const S3Request& request) {
  if (IsInterrupted() && !request.is_best_effort) return absl::CancelledError("interrupted");
  std::unique_lock lock(mutex_);
  if (idle_.empty()) idle_.emplace_back();
  S3Connection connection = std::move(idle_.back());
  idle_.pop_back();
  lock.unlock();
  auto response = connection.Send(settings_, request);
  lock.lock();
  idle_.push_back(std::move(connection));
  if (!response.ok()) return response;
  if (absl::Status status = StatusOfResponse(request, *response, settings_.region); !status.ok())
    return status;
  return response;
}

absl::Status S3Client::WithContext(const S3Request& request, const absl::Status& status) const {
  // A server may quote the request, which has the token. It never sees the secret key.
  std::string why = absl::StrReplaceAll(status.message(), {{settings_.session_token, "***"}});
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

absl::StatusOr<S3Response> S3Client::Send(const S3Request& request) {
  uint64_t backoff_ms = kFirstBackoffMs;
  for (int attempts = 1;; ++attempts) {
    auto response = SendOnce(request);
    if (response.ok()) return response;
    const bool is_last = request.is_best_effort || attempts == settings_.attempts_max;
    if (is_last || !absl::IsUnavailable(response.status()))
      return WithContext(request, response.status());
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
