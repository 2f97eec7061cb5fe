// A file that is read in order. It stays open, so it can be read again after Redis has replaced it.
// A gzip file is unpacked, and offsets count unpacked bytes.
// Errors say why in the system's words. One thread.
#ifndef KINDRED_IMPORT_INPUT_FILE_H_
#define KINDRED_IMPORT_INPUT_FILE_H_

#include <cstdint>
#include <memory>
#include <string>

#include "rdb/byte_source.h"

struct gzFile_s;

namespace kindred {

class InputFile final : public ByteSource {
 public:
  // "-" is standard input.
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
  // Takes over `fd`.
  InputFile(int fd, std::string path);

  std::unique_ptr<gzFile_s, int (*)(gzFile_s*)> file_;
  int fd_;  // of file_
  bool is_pipe_ = false;
  std::string path_;
  uint64_t size_ = 0;
  std::string buffer_;
  uint64_t buffer_offset_ = 0;
  size_t at_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_IMPORT_INPUT_FILE_H_
