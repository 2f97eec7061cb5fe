#include "s3/s3_upload.h"

#include <algorithm>
#include <utility>

#include "fmt/format.h"

namespace kindred {
namespace {

constexpr size_t kFirstPartBytes = size_t{8} << 20;
constexpr size_t kPartBytesMax = size_t{512} << 20;
constexpr size_t kPartsPerDoubling = 1000;
constexpr size_t kPartsInFlightMax = 3;  // beyond that Append waits

}  // namespace

size_t S3Upload::PartBytes(const S3Settings& settings, size_t index) {
  if (settings.part_bytes != 0) return settings.part_bytes;
  return std::min(kFirstPartBytes << index / kPartsPerDoubling, kPartBytesMax);
}

absl::StatusOr<std::unique_ptr<WritableFile>> S3Upload::Create(std::shared_ptr<S3Client> client,
                                                               S3Url object, S3Lease* lease) {
  auto upload = std::make_unique<S3Upload>(std::move(client), std::move(object), lease);
  if (absl::Status status = upload->AbortOtherUploads(); !status.ok()) return status;
  return upload;
}

S3Upload::S3Upload(std::shared_ptr<S3Client> client, S3Url object, S3Lease* lease)
    : client_(std::move(client)), object_(std::move(object)), lease_(lease) {}

S3Upload::~S3Upload() {
  while (!in_flight_.empty()) AwaitOldestPart();
  if (upload_id_.empty()) return;
  S3Request abort{"DELETE", object_, {{"uploadId", upload_id_}}};
  abort.is_best_effort = true;
  client_->Send(abort).IgnoreError();
}

std::string S3Upload::WriterHeader() const {
  return fmt::format("{}: {}", kS3WriterHeader, writer_);
}

absl::Status S3Upload::ConfirmLease() {
  return lease_ != nullptr ? lease_->Confirm() : absl::OkStatus();
}

// MinIO lists uploads only by their whole key, so a folder cannot be swept at once.
absl::Status S3Upload::AbortOtherUploads() {
  const auto uploads = client_->List(object_, {{"uploads", ""}});
  if (!uploads.ok()) return uploads.status();
  for (const S3Listing::Entry& upload : *uploads) {
    if (upload.key != object_.key || upload.upload_id == upload_id_) continue;
    if (upload.upload_id.empty()) return MalformedS3Reply(object_);
    if (absl::Status status = ConfirmLease(); !status.ok()) return status;
    const auto aborted = client_->Send({"DELETE", object_, {{"uploadId", upload.upload_id}}});
    if (!aborted.ok() && !absl::IsNotFound(aborted.status())) return aborted.status();
  }
  return absl::OkStatus();
}

absl::Status S3Upload::BeginMultipart() {
  if (absl::Status status = ConfirmLease(); !status.ok()) return status;
  const auto response = client_->Send({"POST", object_, {{"uploads", ""}}, {WriterHeader()}});
  if (!response.ok()) return response.status();
  upload_id_ = ParseUploadId(response->body).value_or("");
  return upload_id_.empty() ? MalformedS3Reply(object_) : absl::OkStatus();
}

absl::Status S3Upload::Append(std::string_view bytes) {
  while (status_.ok() && !bytes.empty()) {
    const size_t part_bytes = PartBytes(client_->settings(), parts());
    const std::string_view piece = bytes.substr(0, part_bytes - buffer_.size());
    buffer_.reserve(part_bytes);
    buffer_.append(piece);
    bytes.remove_prefix(piece.size());
    if (buffer_.size() == part_bytes) SendPart();
  }
  return status_;
}

void S3Upload::SendPart() {
  if (upload_id_.empty()) status_.Update(BeginMultipart());
  if (parts() == kPartsMax)
    status_.Update(absl::OutOfRangeError(
        object_.Text() + " is too large for one upload; raise KINDRED_S3_PART_MIB"));
  std::string spare = in_flight_.size() == kPartsInFlightMax ? AwaitOldestPart() : "";
  if (!status_.ok()) return;
  Part& part = in_flight_.emplace_back();
  part.bytes = std::exchange(buffer_, std::move(spare));
  const S3Query query = {{"partNumber", std::to_string(parts())}, {"uploadId", upload_id_}};
  part.sender = std::thread([this, &part, query] {
    part.response = client_->Send({"PUT", object_, query, {}, part.bytes});
  });
}

std::string S3Upload::AwaitOldestPart() {
  Part& part = in_flight_.front();
  part.sender.join();
  if (absl::IsNotFound(part.response.status())) {
    status_.Update(absl::AbortedError(
        fmt::format("another process has taken over the upload of {}", object_.Text())));
  }
  status_.Update(part.response.status());
  if (part.response.ok()) etags_.push_back(part.response->etag);
  std::string buffer = std::move(part.bytes);
  buffer.clear();
  in_flight_.pop_front();
  return buffer;
}

absl::Status S3Upload::Complete() {
  const std::string condition = lease_ != nullptr ? kIfAbsent : "";
  if (upload_id_.empty())
    return client_->Send({"PUT", object_, {}, {WriterHeader()}, buffer_, condition}).status();
  const auto response = client_->Send(
      {"POST", object_, {{"uploadId", upload_id_}}, {}, EncodePartList(etags_), condition});
  return response.ok() && !IsUploadResult(response->body) ? MalformedS3Reply(object_)
                                                          : response.status();
}

absl::Status S3Upload::Commit() {
  if (!upload_id_.empty() && !buffer_.empty()) SendPart();
  while (!in_flight_.empty()) AwaitOldestPart();
  if (status_.ok()) status_ = ConfirmLease();
  if (!status_.ok()) return status_;
  status_ = Complete();
  if (absl::IsAborted(status_) || absl::IsNotFound(status_)) {
    // An earlier attempt may have succeeded, and lost its reply.
    const auto head = client_->Send({"HEAD", object_});
    if (head.ok() && head->writer == writer_) status_ = absl::OkStatus();
  }
  // A retry in BeginMultipart may have opened a second upload, which has no parts.
  if (status_.ok() && !std::exchange(upload_id_, "").empty()) AbortOtherUploads().IgnoreError();
  return status_;
}

}  // namespace kindred
