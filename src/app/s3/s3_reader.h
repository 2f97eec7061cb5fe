// Reads an object by ranges, and caches the latest ones. A range that continues a cached one is
// twice as long as that, so a scan needs few requests and a lookup fetches little. Reading fails if
// the object is replaced meanwhile. One thread at a time.
#ifndef KINDRED_S3_S3_READER_H_
#define KINDRED_S3_S3_READER_H_

#include <cstdint>
#include <list>
#include <memory>
#include <string>

#include "files/folder.h"
#include "s3/s3_client.h"

namespace kindred {

class S3Reader final : public ReadableFile {
 public:
  static absl::StatusOr<std::unique_ptr<ReadableFile>> Open(std::shared_ptr<S3Client> client,
                                                            const S3Url& object);
  S3Reader(std::shared_ptr<S3Client> client, const S3Url& object, const S3Response& head);

 private:
  struct Range {
    uint64_t offset;
    std::string bytes;

    uint64_t end() const { return offset + bytes.size(); }
  };

  absl::StatusOr<size_t> ReadSome(uint64_t offset, std::span<char> buffer) override;
  absl::Status Fetch(uint64_t offset, uint64_t wanted_bytes);

  const std::shared_ptr<S3Client> client_;
  const S3Url object_;
  const std::string etag_;
  std::list<Range> cache_;  // the most recently used first
  size_t cached_bytes_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_S3_S3_READER_H_
