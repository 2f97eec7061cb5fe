#include "import/input_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include <cstdlib>
#include <utility>

#include "base/check.h"
#include "files/local_files.h"
#include "fmt/format.h"
#include "s3/s3_folder.h"

namespace kindred {
namespace {

constexpr size_t kInputBufferBytes = size_t{64} << 10;
constexpr std::string_view kGzipMagic = "\x1f\x8b";
constexpr int kGzipWindowBits = 16 + MAX_WBITS;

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

  // As ReadStored. With an error, the buffer has what came before it.
  absl::Status Read(InputFile& file, std::string* buffer) {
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

  absl::Status Inflate(InputFile& file) {
    while (stream_.avail_out > 0) {
      if (stream_.avail_in == 0) {
        if (absl::Status status = file.ReadStored(&packed_); !status.ok()) return status;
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

InputFile::InputFile(std::unique_ptr<ReadableFile> object)
    : file_(nullptr, &std::fclose), object_(std::move(object)), path_(object_->path()) {}

absl::StatusOr<InputFile> InputFile::OpenObject(const std::string& url) {
  auto object = OpenS3File(url);
  std::string magic(kGzipMagic.size(), '\0');
  const auto head = object.ok() ? (*object)->Read(0, magic) : object.status();
  if (!head.ok()) return head.status();
  InputFile input(*std::move(object));
  if (*head != kGzipMagic) input.size_ = input.object_->size();
  return input;
}

absl::StatusOr<InputFile> InputFile::Open(const std::string& path) {
  if (IsS3Url(path)) return OpenObject(path);
  const bool is_stdin = path == "-";
  if (is_stdin && isatty(STDIN_FILENO) != 0)
    return absl::FailedPreconditionError("standard input is a terminal; pipe a file into it");
  const int fd = is_stdin ? dup(STDIN_FILENO) : open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return FileError(path, "read");
  InputFile input(fd, is_stdin ? "standard input" : path);
  struct stat facts = {};
  if (input.file_ == nullptr || fstat(fd, &facts) != 0) return FileError(path, "read");
  input.is_pipe_ = !S_ISREG(facts.st_mode);
  if (input.is_pipe_) return input;
  input.begin_ = lseek(fd, 0, SEEK_CUR);
  std::string magic(kGzipMagic.size(), '\0');
  if (pread(fd, magic.data(), magic.size(), input.begin_) < 0) return FileError(path, "read");
  if (magic != kGzipMagic) input.size_ = facts.st_size;
  return input;
}

absl::StatusOr<InputFile> InputFile::Temporary() {
  std::string path = TemporaryDir() + "/kindred-XXXXXX";
  const int fd = mkstemp(path.data());
  if (fd < 0) return FileError(path, "created (TMPDIR chooses the folder)");
  unlink(path.c_str());
  return InputFile(fd, path);
}

absl::Status InputFile::ReadStored(std::string* buffer) {
  buffer->resize(kInputBufferBytes);
  if (object_ != nullptr) {
    const auto bytes = object_->Read(stored_offset_, *buffer);
    buffer->resize(bytes.value_or("").size());
    stored_offset_ += buffer->size();
    return bytes.status();
  }
  buffer->resize(std::fread(buffer->data(), 1, buffer->size(), file_.get()));
  stored_offset_ += buffer->size();
  if (std::ferror(file_.get()) == 0) return absl::OkStatus();
  return FileError(path_, fmt::format("read at offset {}", stored_offset_));
}

absl::Status InputFile::Fill() {
  buffer_offset_ += std::exchange(at_, 0);
  if (gunzip_ == nullptr) {
    absl::Status status = ReadStored(&buffer_);
    if (offset() != 0 || !buffer_.starts_with(kGzipMagic)) return status;
    gunzip_ = std::make_shared<Gunzip>(buffer_);
  }
  return gunzip_->Read(*this, &buffer_);
}

absl::StatusOr<std::string_view> InputFile::Peek() {
  if (at_ == buffer_.size() && status_.ok()) status_ = Fill();
  if (at_ == buffer_.size() && !status_.ok()) return status_;
  return std::string_view(buffer_).substr(at_);
}

absl::Status InputFile::Rewind() {
  if (file_ != nullptr) {
    std::clearerr(file_.get());
    if (fseeko(file_.get(), begin_, SEEK_SET) != 0) return FileError(path_, "read twice");
  }
  gunzip_.reset();
  status_ = absl::OkStatus();
  buffer_.clear();
  stored_offset_ = buffer_offset_ = at_ = 0;
  return absl::OkStatus();
}

absl::Status InputFile::Append(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = write(fileno(file_.get()), bytes.data(), bytes.size());
    if (written < 0) return FileError(path_, "written");
    bytes.remove_prefix(static_cast<size_t>(written));
    size_ += static_cast<uint64_t>(written);
  }
  return absl::OkStatus();
}

}  // namespace kindred
