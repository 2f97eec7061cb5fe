#include "s3/s3_lease.h"

#include <chrono>
#include <utility>

#include "fmt/format.h"
#include "system/start_thread.h"

namespace kindred {
namespace {

constexpr std::chrono::seconds kLeaseRenewedEvery(3);
constexpr std::chrono::seconds kLeaseExpiresAfter(20);
constexpr std::chrono::milliseconds kLeasePolledEvery(250);
constexpr char kIfAbsent[] = "if-none-match: *";

}  // namespace

S3Lease::S3Lease(std::shared_ptr<S3Client> client, S3Url object)
    : client_(std::move(client)), object_(std::move(object)) {}

S3Lease::~S3Lease() {
  if (!renewer_.joinable()) return;
  {
    std::lock_guard lock(mutex_);
    is_released_ = true;
  }
  released_.notify_one();
  renewer_.join();
  // It is not deleted, because few servers have conditional deletes.
  RewriteIfHeld("");
}

std::string S3Lease::NextText() { return fmt::format("{} {}\n", holder_, ++writes_); }

absl::Status S3Lease::Write(const std::string& condition, const std::string& text,
                            bool is_best_effort) {
  return client_->Send({"PUT", object_, {}, {condition}, text, is_best_effort}).status();
}

absl::StatusOr<std::string> S3Lease::AwaitFree(const OnWarning& on_warning) {
  std::string first_text;
  auto first_seen = std::chrono::steady_clock::now();
  for (;; std::this_thread::sleep_for(kLeasePolledEvery)) {
    const auto found = client_->Send({"GET", object_});
    if (absl::IsNotFound(found.status())) return kIfAbsent;
    if (!found.ok()) return found.status();
    if (found->etag.empty()) return MalformedS3Reply(object_);
    const std::string if_unchanged = "if-match: " + found->etag;
    if (found->body.empty() || found->age_s > kLeaseExpiresAfter.count()) return if_unchanged;
    if (first_text.empty()) {
      first_text = found->body;
      first_seen = std::chrono::steady_clock::now();
      on_warning(fmt::format("{} is held; waiting up to {} seconds for it to expire",
                             object_.Text(), kLeaseExpiresAfter.count()));
    }
    if (found->body != first_text) return absl::AlreadyExistsError("it is held");
    if (std::chrono::steady_clock::now() > first_seen + kLeaseExpiresAfter) return if_unchanged;
  }
}

absl::Status S3Lease::Acquire(const OnWarning& on_warning) {
  const auto condition = AwaitFree(on_warning);
  if (!condition.ok()) return condition.status();
  absl::Status status = Write(*condition, NextText(), /*is_best_effort=*/false);
  if (absl::IsAborted(status)) status = Confirm();  // a retry fails if the first attempt has not
  if (absl::IsAborted(status)) return absl::AlreadyExistsError("it is held");
  if (!status.ok()) return status;
  if (Write(kIfAbsent, NextText(), /*is_best_effort=*/true).ok())
    on_warning("the S3 server ignores conditional writes, so never start two backups at once");
  renewer_ = StartThread([this] { KeepRenewing(); });
  return absl::OkStatus();
}

absl::Status S3Lease::Confirm() {
  const auto found = client_->Send({"GET", object_});
  if (!found.ok() || found->body.starts_with(holder_)) return found.status();
  return absl::AbortedError("another process has taken over " + object_.Text());
}

// It reads the ETag first, because the reply to the last write may have been lost.
void S3Lease::RewriteIfHeld(const std::string& text) {
  const auto found = client_->Send({.method = "GET", .object = object_, .is_best_effort = true});
  if (found.ok() && found->body.starts_with(holder_))
    Write("if-match: " + found->etag, text, /*is_best_effort=*/true).IgnoreError();
}

void S3Lease::KeepRenewing() {
  std::unique_lock lock(mutex_);
  while (!released_.wait_for(lock, kLeaseRenewedEvery, [this] { return is_released_; }))
    RewriteIfHeld(NextText());
}

}  // namespace kindred
