// A file that is read in order. It stays open, so it can be read again after Redis has replaced it.
// A gzip file is unpacked, and offsets count unpacked bytes. It may have several members, and
// anything else behind one is an error.
// Errors say why in the system's words. One thread.
#ifndef KINDRED_IMPORT_INPUT_FILE_H_
#define KINDRED_IMPORT_INPUT_FILE_H_

#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>

#include "files/folder.h"
#include "rdb/byte_source.h"

namespace kindred {

class InputFile final : public ByteSource {
 public:
  // "-" is standard input. It may be an s3:// URL.
  static absl::StatusOr<InputFile> Open(const std::string& path);
  // A nameless file in $TMPDIR, for Append.
  static absl::StatusOr<InputFile> Temporary();

  // 64 KiB, or all that is left, unless a part of those is consumed.
  absl::StatusOr<std::string_view> Peek() override;
  void Consume(size_t bytes) override { at_ += bytes; }
  // Fails for a pipe.
  absl::Status Rewind();
  // REQUIRES: it is temporary, has not been read, and does not begin like a gzip file
  absl::Status Append(std::string_view bytes);

  const std::string& path() const { return path_; }
  uint64_t size() const { return size_; }  // when it was opened; 0 for a pipe or gzip
  bool is_pipe() const { return is_pipe_; }
  uint64_t offset() const { return buffer_offset_ + at_; }

 private:
  class Gunzip;

  // Takes over `fd`.
  InputFile(int fd, std::string path);
  explicit InputFile(std::unique_ptr<ReadableFile> object);
  static absl::StatusOr<InputFile> OpenObject(const std::string& url);
  // The next bytes as they are stored. Less than a full buffer at the end, or with an error.
  absl::Status ReadStored(std::string* buffer);
  absl::Status Fill();

  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_;  // null: it is in a bucket
  std::unique_ptr<ReadableFile> object_;
  uint64_t stored_offset_ = 0;
  std::shared_ptr<Gunzip> gunzip_;  // null: it is no gzip file, or has not been read
  absl::Status status_;             // of what follows the buffer
  int64_t begin_ = 0;               // standard input may begin within a file
  bool is_pipe_ = false;
  std::string path_;
  uint64_t size_ = 0;
  std::string buffer_;
  uint64_t buffer_offset_ = 0;
  size_t at_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_IMPORT_INPUT_FILE_H_
