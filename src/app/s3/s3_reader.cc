#include "s3/s3_reader.h"

#include <algorithm>
#include <utility>

#include "fmt/format.h"

namespace kindred {
namespace {

constexpr uint64_t kRangeBytesMin = 64u << 10;
constexpr uint64_t kRangeBytesMax = 4u << 20;
constexpr uint64_t kCachedBytesMax = 3 * kRangeBytesMax;

}  // namespace

absl::StatusOr<std::unique_ptr<ReadableFile>> S3Reader::Open(std::shared_ptr<S3Client> client,
                                                             const S3Url& object) {
  const auto head = client->Send({"HEAD", object});
  if (head.ok()) return std::make_unique<S3Reader>(std::move(client), object, *head);
  if (absl::IsCancelled(head.status())) return head.status();
  // The reply to HEAD has no body, so only GET tells the reason.
  const auto reason = client->Send(
      {.method = "GET", .object = object, .headers = {"range: bytes=0-0"}, .is_best_effort = true});
  return reason.ok() ? head.status() : reason.status();
}

S3Reader::S3Reader(std::shared_ptr<S3Client> client, const S3Url& object, const S3Response& head)
    : ReadableFile(object.Text(), head.content_length),
      client_(std::move(client)),
      object_(object),
      etag_(head.etag) {}

absl::StatusOr<size_t> S3Reader::ReadSome(uint64_t offset, std::span<char> buffer) {
  const auto cached = std::ranges::find_if(
      cache_, [&](const Range& range) { return range.offset <= offset && offset < range.end(); });
  if (cached != cache_.end()) {
    cache_.splice(cache_.begin(), cache_, cached);
  } else if (absl::Status status = Fetch(offset, buffer.size()); !status.ok()) {
    return status;
  }
  return cache_.front().bytes.copy(buffer.data(), buffer.size(), offset - cache_.front().offset);
}

absl::Status S3Reader::Fetch(uint64_t offset, uint64_t wanted_bytes) {
  if (const auto before = std::ranges::find(cache_, offset, &Range::end); before != cache_.end())
    wanted_bytes = std::max<uint64_t>(wanted_bytes, 2 * before->bytes.size());
  const uint64_t bytes =
      std::min(std::clamp(wanted_bytes, kRangeBytesMin, kRangeBytesMax), size() - offset);
  for (; cached_bytes_ + bytes > kCachedBytesMax; cache_.pop_back())
    cached_bytes_ -= cache_.back().bytes.size();
  auto response = client_->Send(
      {"GET", object_, {}, {fmt::format("range: bytes={}-{}", offset, offset + bytes - 1)}});
  if (!response.ok()) return response.status();
  if (response->etag != etag_)
    return absl::FailedPreconditionError(path() + " was replaced while it was being read");
  if (response->body.size() != bytes) return MalformedS3Reply(object_);
  cache_.push_front({offset, std::move(response->body)});
  cached_bytes_ += bytes;
  return absl::OkStatus();
}

}  // namespace kindred
