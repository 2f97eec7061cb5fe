// Writes an object of unknown size: a small one with one request, and a large one as a multipart
// upload. The object appears only with Commit. One thread, and one more for each part in flight.
#ifndef KINDRED_S3_S3_UPLOAD_H_
#define KINDRED_S3_S3_UPLOAD_H_

#include <cstddef>
#include <deque>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "files/folder.h"
#include "s3/s3_client.h"
#include "s3/s3_lease.h"

namespace kindred {

class S3Upload final : public WritableFile {
 public:
  static constexpr size_t kPartsMax = 10'000;  // S3's limit
  // The size of a part, counted from 0. Later ones are larger, unless the settings fix the size.
  static size_t PartBytes(const S3Settings& settings, size_t index);

  // It aborts the unfinished uploads of the object. With a `lease`, which outlives it, it commits
  // only while that is held, and on the condition that the object does not exist.
  static absl::StatusOr<std::unique_ptr<WritableFile>> Create(std::shared_ptr<S3Client> client,
                                                              S3Url object, S3Lease* lease);
  S3Upload(std::shared_ptr<S3Client> client, S3Url object, S3Lease* lease);
  ~S3Upload() override;

  absl::Status Append(std::string_view bytes) override;
  absl::Status Commit() override;

 private:
  struct Part {
    std::string bytes;
    absl::StatusOr<S3Response> response;
    std::thread sender;
  };

  size_t parts() const { return etags_.size() + in_flight_.size(); }
  absl::Status ConfirmLease();
  absl::Status AbortOtherUploads();
  absl::Status BeginMultipart();
  void SendPart();
  // Returns the part's buffer, emptied.
  std::string AwaitOldestPart();
  absl::Status Complete();
  std::string WriterHeader() const;

  const std::shared_ptr<S3Client> client_;
  const S3Url object_;
  S3Lease* const lease_;
  const std::string writer_ = NewS3WriterId();
  std::string upload_id_;  // empty: no multipart upload is open
  std::string buffer_;
  std::deque<Part> in_flight_;
  std::vector<std::string> etags_;  // of the parts before those
  absl::Status status_;             // the first error
};

}  // namespace kindred

#endif  // KINDRED_S3_S3_UPLOAD_H_
