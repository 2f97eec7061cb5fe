#include "wal/log_file_system.h"

#include <fcntl.h>
#include <rocksdb/file_system.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "wal/log_check.h"
#include "wal/log_format.h"
#include "wal/manifest_check.h"
#include "wal/sync_mark.h"

namespace kindred {

namespace {

using rocksdb::FileOptions;
using rocksdb::FileSystem;
using rocksdb::FSSequentialFile;
using rocksdb::FSWritableFile;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

constexpr std::array<char, kLogAheadBytes> kZeros{};
// A multiple of the largest folio, as the kernel keeps one that a range covers only in part.
constexpr uint64_t kUncachedTogetherBytes = uint64_t{2} << 20;

// Used by one thread at a time, as every writable file.
class LogAhead : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  // `descriptor`: of the same file, and owned; -1: nothing is written ahead.
  LogAhead(std::unique_ptr<FSWritableFile>&& file, int descriptor)
      : FSWritableFileOwnerWrapper(std::move(file)), descriptor_(descriptor) {}
  ~LogAhead() override { CloseDescriptor(); }

  IOStatus Append(const Slice& data, const IOOptions& options, IODebugContext* debug) override {
    return Written(data.size(), FSWritableFileOwnerWrapper::Append(data, options, debug));
  }
  IOStatus Append(const Slice& data, const IOOptions& options,
                  const rocksdb::DataVerificationInfo& info, IODebugContext* debug) override {
    return Written(data.size(), FSWritableFileOwnerWrapper::Append(data, options, info, debug));
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    IOStatus status = FSWritableFileOwnerWrapper::Sync(options, debug);
    if (status.ok()) UncacheSynced();
    return status;
  }
  // RocksDB would reserve as much as a memtable takes, which a disk that is nearly full has not got
  // for a log with little in it.
  void SetPreallocationBlockSize(size_t) override {}
  IOStatus Truncate(uint64_t size, const IOOptions& options, IODebugContext* debug) override {
    size_ = ahead_ = size;
    return FSWritableFileOwnerWrapper::Truncate(size, options, debug);
  }
  IOStatus Close(const IOOptions& options, IODebugContext* debug) override {
    IOStatus status = FSWritableFileOwnerWrapper::Close(options, debug);
    if (descriptor_ >= 0 && ftruncate(descriptor_, static_cast<off_t>(size_)) != 0 && status.ok()) {
      status = IOStatus::IOError("a log cannot be cut to its size", std::strerror(errno));
    }
    CloseDescriptor();
    return status;
  }

 private:
  IOStatus Written(size_t bytes, IOStatus status) {
    if (status.ok()) {
      size_ += bytes;
      mean_write_bytes_ = (7 * mean_write_bytes_ + bytes) / 8;
      if (size_ > ahead_ && mean_write_bytes_ < kLargeLogWriteBytes) WriteAhead();
    }
    return status;
  }

  // That it fails is no failure: what comes next makes the file grow, as it would without this.
  void WriteAhead() {
    ahead_ = (size_ / kLogAheadBytes + 1) * kLogAheadBytes;
    const size_t bytes = ahead_ - size_;
    if (descriptor_ < 0) return;
    const ssize_t written = pwrite(descriptor_, kZeros.data(), bytes, static_cast<off_t>(size_));
    if (written != static_cast<ssize_t>(bytes)) CloseDescriptor();
  }

  // Only a start reads a log. Its pages would displace those of the tables, and be freed in one go.
  void UncacheSynced() {
    const uint64_t until = size_ / kUncachedTogetherBytes * kUncachedTogetherBytes;
    if (descriptor_ < 0 || until <= uncached_) return;
    posix_fadvise(descriptor_, static_cast<off_t>(uncached_), static_cast<off_t>(until - uncached_),
                  POSIX_FADV_DONTNEED);
    uncached_ = until;
  }

  void CloseDescriptor() {
    if (descriptor_ >= 0) close(std::exchange(descriptor_, -1));
  }

  int descriptor_;
  uint64_t size_ = 0;              // of what was written
  uint64_t ahead_ = 0;             // up to here the file is there
  uint64_t uncached_ = 0;          // up to here it was dropped from the page cache
  uint64_t mean_write_bytes_ = 0;  // of late
};

class MarkedLog : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  MarkedLog(std::unique_ptr<FSWritableFile>&& file, const std::string& dir, MarkedFile kind,
            uint64_t number)
      : FSWritableFileOwnerWrapper(std::move(file)), mark_(dir, kind, number) {}

  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    const uint64_t bytes = GetFileSize(options, debug);
    IOStatus status = FSWritableFileOwnerWrapper::Sync(options, debug);
    if (status.ok()) mark_.OnSynced(bytes);
    return status;
  }

 private:
  SyncMarkWriter mark_;
};

// Replaces the fragment types that Kindred never writes by one that means nothing to RocksDB.
class FragmentTypeFilter : public rocksdb::FSSequentialFileOwnerWrapper {
 public:
  using FSSequentialFileOwnerWrapper::FSSequentialFileOwnerWrapper;

  // RocksDB's log reader asks for one block at a time.
  IOStatus Read(size_t bytes, const IOOptions& options, Slice* result, char* scratch,
                IODebugContext* debug) override {
    IOStatus status = FSSequentialFileOwnerWrapper::Read(bytes, options, result, scratch, debug);
    if (status.ok() && bytes == kLogBlockBytes && result->data() == scratch) {
      Filter({scratch, result->size()});
    }
    return status;
  }

 private:
  void Filter(std::span<char> block) {
    constexpr char kUnknownType = 0x7f;
    for (size_t at = 0; at + kFragmentHeaderBytes <= block.size();) {
      const auto header = FragmentHeader::Of({&block[at], kFragmentHeaderBytes});
      if (header.type == FragmentType::kZero) return;
      if (header.type > FragmentType::kLast) {
        if (is_plain_) block[at + 6] = kUnknownType;
        return;
      }
      is_plain_ = true;
      at += kFragmentHeaderBytes + header.length;
    }
  }

  bool is_plain_ = false;  // not a recycled log, which another program's database may have
};

class LogFileSystem : public rocksdb::FileSystemWrapper {
 public:
  explicit LogFileSystem(bool writes_ahead)
      : FileSystemWrapper(FileSystem::Default()), writes_ahead_(writes_ahead) {}

  const char* Name() const override { return "kindred.LogFileSystem"; }

  IOStatus NewWritableFile(const std::string& name, const FileOptions& options,
                           std::unique_ptr<FSWritableFile>* file, IODebugContext* debug) override {
    IOStatus status = FileSystemWrapper::NewWritableFile(name, options, file, debug);
    const std::filesystem::path path(name);
    const std::optional<uint64_t> log = LogNumber(path.filename().string());
    const std::optional<uint64_t> number = log ? log : ManifestNumber(path.filename().string());
    if (!status.ok() || !number.has_value()) return status;
    const MarkedFile kind = log ? MarkedFile::kLog : MarkedFile::kManifest;
    *file = std::make_unique<MarkedLog>(std::move(*file), path.parent_path(), kind, *number);
    if (!writes_ahead_ || kind != MarkedFile::kLog) return status;
    const int descriptor = open(name.c_str(), O_WRONLY | O_CLOEXEC);
    *file = std::make_unique<LogAhead>(std::move(*file), descriptor);
    return status;
  }

  IOStatus NewSequentialFile(const std::string& name, const FileOptions& options,
                             std::unique_ptr<FSSequentialFile>* file,
                             IODebugContext* debug) override {
    IOStatus status = FileSystemWrapper::NewSequentialFile(name, options, file, debug);
    const std::string file_name = std::filesystem::path(name).filename();
    if (status.ok() && (file_name.ends_with(".log") || file_name.starts_with("MANIFEST-"))) {
      *file = std::make_unique<FragmentTypeFilter>(std::move(*file));
    }
    return status;
  }

 private:
  const bool writes_ahead_;
};

}  // namespace

rocksdb::Env* LogAheadEnv() {
  static const std::unique_ptr<rocksdb::Env> env =
      rocksdb::NewCompositeEnv(std::make_shared<LogFileSystem>(/*writes_ahead=*/true));
  return env.get();
}

rocksdb::Env* PlainLogEnv() {
  static const std::unique_ptr<rocksdb::Env> env =
      rocksdb::NewCompositeEnv(std::make_shared<LogFileSystem>(/*writes_ahead=*/false));
  return env.get();
}

}  // namespace kindred
