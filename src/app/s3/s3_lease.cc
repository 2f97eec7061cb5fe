#include "s3/s3_lease.h"

#include <chrono>
#include <utility>

#include "absl/strings/str_replace.h"
#include "fmt/format.h"

namespace kindred {
namespace {

constexpr std::chrono::seconds kLeaseRenewedEvery(3);
constexpr std::chrono::seconds kLeaseExpiresAfter(20);
constexpr std::chrono::milliseconds kLeasePolledEvery(250);
// R2 and Google Cloud Storage take one write of an object in this time.
constexpr std::chrono::seconds kLeaseSettlesIn(1);
constexpr int kReleaseAttemptsMax = 3;

// As NextText makes it.
bool IsLeaseText(std::string_view text, size_t holder_bytes) {
  return text.size() > holder_bytes + 2 && text.ends_with('\n') && text[holder_bytes] == ' ' &&
         text.find_first_not_of("0123456789abcdef") == holder_bytes &&
         text.find_first_not_of("0123456789", holder_bytes + 1) == text.size() - 1;
}

}  // namespace

S3Lease::S3Lease(std::shared_ptr<S3Client> client, S3Url object)
    : client_(std::move(client)), object_(std::move(object)) {}

S3Lease::~S3Lease() {
  if (!may_be_held_) return;
  {
    std::lock_guard lock(mutex_);
    is_released_ = true;
  }
  released_.notify_one();
  if (renewer_.joinable()) renewer_.join();
  // It is not deleted, because few servers have conditional deletes.
  for (int attempts = 1; !RewriteIfHeld("").ok() && attempts < kReleaseAttemptsMax; ++attempts)
    std::this_thread::sleep_for(kLeaseSettlesIn);
}

std::string S3Lease::NextText() { return fmt::format("{} {}\n", holder_, ++writes_); }

absl::Status S3Lease::Write(const std::string& etag, const std::string& text, bool is_best_effort) {
  const auto put = [&](const std::string& condition) {
    return client_->Send({"PUT", object_, {}, {}, text, condition, is_best_effort}).status();
  };
  if (etag.empty()) return put(kIfAbsent);
  if (!needs_bare_etags_) {
    absl::Status status = put("if-match: " + etag);
    if (!absl::IsAborted(status)) return status;
    // Ceph 16 refuses the right ETag if it is in quotes.
    const auto found =
        client_->Send({.method = "HEAD", .object = object_, .is_best_effort = is_best_effort});
    if (!found.ok() || found->etag != etag) return status;
  }
  absl::Status status = put("if-match: " + absl::StrReplaceAll(etag, {{"\"", ""}}));
  if (status.ok()) needs_bare_etags_ = true;
  return status;
}

absl::StatusOr<std::string> S3Lease::AwaitFree(const OnWarning& on_warning) {
  std::string first_text;
  auto first_seen = std::chrono::steady_clock::now();
  for (;; std::this_thread::sleep_for(kLeasePolledEvery)) {
    const auto found = client_->Send({"GET", object_});
    if (absl::IsNotFound(found.status())) return std::string();
    if (!found.ok()) return found.status();
    if (found->etag.empty()) return MalformedS3Reply(object_);
    if (found->body.empty()) return found->etag;
    if (!IsLeaseText(found->body, holder_.size())) {
      return absl::FailedPreconditionError(object_.Text() +
                                           " was not written by Kindred; choose another prefix");
    }
    if (found->age_s > kLeaseExpiresAfter.count()) return found->etag;
    if (first_text.empty()) {
      first_text = found->body;
      first_seen = std::chrono::steady_clock::now();
      on_warning(fmt::format("{} is held; waiting up to {} seconds for it to expire",
                             object_.Text(), kLeaseExpiresAfter.count()));
    }
    if (found->body != first_text) return absl::AlreadyExistsError("it is held");
    if (std::chrono::steady_clock::now() > first_seen + kLeaseExpiresAfter) return found->etag;
  }
}

absl::Status S3Lease::Acquire(const OnWarning& on_warning) {
  const auto etag = AwaitFree(on_warning);
  if (!etag.ok()) return etag.status();
  may_be_held_ = true;
  absl::Status status = Write(*etag, NextText(), /*is_best_effort=*/false);
  if (absl::IsAborted(status)) status = Confirm();  // a retry fails if the first attempt has not
  if (status.ok() &&
      (client_->HasDroppedConditions() || Write("", NextText(), /*is_best_effort=*/false).ok())) {
    on_warning(
        "the S3 server lacks or ignores conditional writes, so never start two backups at once");
    std::this_thread::sleep_for(kLeaseSettlesIn);
    status = Confirm();
  }
  if (absl::IsAborted(status)) return absl::AlreadyExistsError("it is held");
  if (!status.ok()) return status;
  renewer_ = std::thread([this] { KeepRenewing(); });
  return absl::OkStatus();
}

absl::Status S3Lease::Confirm() {
  const auto found = client_->Send({"GET", object_});
  if (!found.ok() || found->body.starts_with(holder_)) return found.status();
  return absl::AbortedError("another process has taken over " + object_.Text());
}

// It reads the ETag first, because the reply to the last write may have been lost.
absl::Status S3Lease::RewriteIfHeld(const std::string& text) {
  const auto found = client_->Send({.method = "GET", .object = object_, .is_best_effort = true});
  if (!found.ok() || !found->body.starts_with(holder_)) return absl::OkStatus();
  return Write(found->etag, text, /*is_best_effort=*/true);
}

void S3Lease::KeepRenewing() {
  std::lock_guard lock(mutex_);
  const auto is_released = [this]() REQUIRES(mutex_) { return is_released_; };
  while (!released_.wait_for(mutex_, kLeaseRenewedEvery, is_released))
    RewriteIfHeld(NextText()).IgnoreError();
}

}  // namespace kindred
