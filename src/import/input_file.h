// A file that is read in order. It stays open, so it can be read again after Redis has replaced it.
// Errors say why in the system's words. One thread.
#ifndef KINDRED_IMPORT_INPUT_FILE_H_
#define KINDRED_IMPORT_INPUT_FILE_H_

#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>

#include "rdb/byte_source.h"

namespace kindred {

class InputFile final : public ByteSource {
 public:
  static absl::StatusOr<InputFile> Open(const std::string& path);
  // A nameless file in $TMPDIR, for Append.
  static absl::StatusOr<InputFile> Temporary();

  // 64 KiB, or all that is left, unless a part of those is consumed.
  absl::StatusOr<std::string_view> Peek() override;
  void Consume(size_t bytes) override { at_ += bytes; }
  // Fails for a pipe.
  absl::Status Rewind();
  // REQUIRES: it is temporary, and has not been read
  absl::Status Append(std::string_view bytes);

  const std::string& path() const { return path_; }
  uint64_t size() const { return size_; }  // when it was opened; 0 for a pipe
  uint64_t offset() const { return buffer_offset_ + at_; }

 private:
  InputFile(std::FILE* file, std::string path)
      : file_(file, &std::fclose), path_(std::move(path)) {}

  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_;
  std::string path_;
  uint64_t size_ = 0;
  std::string buffer_;
  uint64_t buffer_offset_ = 0;
  size_t at_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_IMPORT_INPUT_FILE_H_
