#include "import/input_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "fmt/format.h"

namespace kindred {
namespace {

constexpr size_t kInputBufferBytes = size_t{64} << 10;
constexpr std::string_view kGzipMagic = "\x1f\x8b";
constexpr int kGzipWindowBits = 16 + MAX_WBITS;

absl::Status InputError(std::string_view path, std::string_view verb) {
  return absl::FailedPreconditionError(
      fmt::format("{} cannot be {}: {}", path, verb, std::strerror(errno)));
}

// Less than a full buffer at the end of the file, or on an error.
void ReadBuffer(std::FILE* file, std::string* buffer) {
  buffer->resize(kInputBufferBytes);
  buffer->resize(std::fread(buffer->data(), 1, buffer->size(), file));
}

}  // namespace

// zlib's own gzread ignores whatever follows the last member.
class InputFile::Gunzip {
 public:
  // `head` has been read from the file.
  explicit Gunzip(std::string head) : packed_(std::move(head)) {
    CHECK(inflateInit2(&stream_, kGzipWindowBits) == Z_OK);
    OfferPacked();
  }
  Gunzip(const Gunzip&) = delete;
  ~Gunzip() { inflateEnd(&stream_); }

  // As ReadBuffer. With an error, the buffer has what came before it.
  absl::Status Read(std::FILE* file, std::string* buffer) {
    buffer->resize(kInputBufferBytes);
    stream_.next_out = reinterpret_cast<Bytef*>(buffer->data());
    stream_.avail_out = kInputBufferBytes;
    absl::Status status = Inflate(file);
    buffer->resize(kInputBufferBytes - stream_.avail_out);
    return status;
  }

 private:
  void OfferPacked() {
    stream_.next_in = reinterpret_cast<Bytef*>(packed_.data());
    stream_.avail_in = static_cast<uInt>(packed_.size());
  }

  absl::Status Inflate(std::FILE* file) {
    while (stream_.avail_out > 0) {
      if (stream_.avail_in == 0) {
        ReadBuffer(file, &packed_);
        OfferPacked();
      }
      if (stream_.avail_in == 0 && stream_.total_in == 0) break;
      const int result = inflate(&stream_, Z_NO_FLUSH);
      if (result == Z_OK) continue;
      if (result != Z_STREAM_END) return Error(result);
      member_offset_ += stream_.total_in;
      inflateReset(&stream_);
    }
    return absl::OkStatus();
  }

  absl::Status Error(int result) const {
    if (member_offset_ > 0 && stream_.total_in <= kGzipMagic.size()) {
      return absl::DataLossError(
          fmt::format("other bytes follow the end of the gzip data at offset {}", member_offset_));
    }
    return absl::DataLossError(fmt::format("the gzip data is {} at offset {}",
                                           result == Z_BUF_ERROR ? "truncated" : "damaged",
                                           member_offset_ + stream_.total_in));
  }

  z_stream stream_ = {};
  std::string packed_;
  uint64_t member_offset_ = 0;
};

InputFile::InputFile(int fd, std::string path)
    : file_(fdopen(fd, "rb"), &std::fclose), path_(std::move(path)) {}

absl::StatusOr<InputFile> InputFile::Open(const std::string& path) {
  const bool is_stdin = path == "-";
  if (is_stdin && isatty(STDIN_FILENO) != 0)
    return absl::FailedPreconditionError("standard input is a terminal; pipe a file into it");
  const int fd = is_stdin ? dup(STDIN_FILENO) : open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return InputError(path, "read");
  InputFile input(fd, is_stdin ? "standard input" : path);
  struct stat facts = {};
  if (input.file_ == nullptr || fstat(fd, &facts) != 0) return InputError(path, "read");
  input.is_pipe_ = !S_ISREG(facts.st_mode);
  if (input.is_pipe_) return input;
  input.begin_ = lseek(fd, 0, SEEK_CUR);
  std::string magic(kGzipMagic.size(), '\0');
  if (pread(fd, magic.data(), magic.size(), input.begin_) < 0) return InputError(path, "read");
  if (magic != kGzipMagic) input.size_ = facts.st_size;
  return input;
}

absl::StatusOr<InputFile> InputFile::Temporary() {
  const char* folder = std::getenv("TMPDIR");
  std::string path = fmt::format("{}/kindred-XXXXXX", folder == nullptr ? "/tmp" : folder);
  const int fd = mkstemp(path.data());
  if (fd < 0) return InputError(path, "created (TMPDIR chooses the folder)");
  unlink(path.c_str());
  return InputFile(fd, path);
}

absl::Status InputFile::Fill() {
  buffer_offset_ += std::exchange(at_, 0);
  if (gunzip_ == nullptr) {
    ReadBuffer(file_.get(), &buffer_);
    if (offset() == 0 && buffer_.starts_with(kGzipMagic))
      gunzip_ = std::make_shared<Gunzip>(buffer_);
  }
  absl::Status status =
      gunzip_ != nullptr ? gunzip_->Read(file_.get(), &buffer_) : absl::OkStatus();
  if (std::ferror(file_.get()) == 0) return status;
  return InputError(path_, fmt::format("read at offset {}", offset() + buffer_.size()));
}

absl::StatusOr<std::string_view> InputFile::Peek() {
  if (at_ == buffer_.size() && status_.ok()) status_ = Fill();
  if (at_ == buffer_.size() && !status_.ok()) return status_;
  return std::string_view(buffer_).substr(at_);
}

absl::Status InputFile::Rewind() {
  std::clearerr(file_.get());
  if (fseeko(file_.get(), begin_, SEEK_SET) != 0) return InputError(path_, "read twice");
  gunzip_.reset();
  status_ = absl::OkStatus();
  buffer_.clear();
  buffer_offset_ = at_ = 0;
  return absl::OkStatus();
}

absl::Status InputFile::Append(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = write(fileno(file_.get()), bytes.data(), bytes.size());
    if (written < 0) return InputError(path_, "written");
    bytes.remove_prefix(static_cast<size_t>(written));
    size_ += static_cast<uint64_t>(written);
  }
  return absl::OkStatus();
}

}  // namespace kindred
