#include "backup/table_io.h"

#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <utility>

namespace kindred {
namespace {

using rocksdb::FileOptions;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

IOStatus IoStatusOf(const absl::Status& status) {
  return status.ok() ? IOStatus::OK() : IOStatus::IOError();
}

class TableInput final : public rocksdb::FSRandomAccessFile {
 public:
  TableInput(ReadableFile& file, absl::Status& status) : file_(file), status_(status) {}

  IOStatus Read(uint64_t offset, size_t size, const IOOptions&, rocksdb::Slice* result,
                char* scratch, IODebugContext*) const override {
    const auto bytes = status_.ok() ? file_.Read(offset, {scratch, size}) : status_;
    *result = bytes.value_or("");
    status_ = bytes.status();
    return IoStatusOf(status_);
  }
  // Files read ahead by themselves, so RocksDB need not.
  IOStatus Prefetch(uint64_t, size_t, const IOOptions&, IODebugContext*) override {
    return IOStatus::OK();
  }

 private:
  ReadableFile& file_;
  absl::Status& status_;
};

// The owner of the sink makes it durable.
class TableOutput final : public rocksdb::FSWritableFile {
 public:
  TableOutput(const ByteSink& sink, absl::Status& status) : sink_(sink), status_(status) {}

  using FSWritableFile::Append;
  IOStatus Append(const rocksdb::Slice& bytes, const IOOptions&, IODebugContext*) override {
    if (status_.ok()) status_ = sink_(bytes.ToStringView());
    size_ += bytes.size();
    return IoStatusOf(status_);
  }
  uint64_t GetFileSize(const IOOptions&, IODebugContext*) override { return size_; }
  IOStatus Close(const IOOptions&, IODebugContext*) override { return IOStatus::OK(); }
  IOStatus Flush(const IOOptions&, IODebugContext*) override { return IOStatus::OK(); }
  IOStatus Sync(const IOOptions&, IODebugContext*) override { return IOStatus::OK(); }

 private:
  const ByteSink& sink_;
  absl::Status& status_;
  uint64_t size_ = 0;
};

class TableFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  TableFileSystem(std::shared_ptr<ReadableFile> file, ByteSink sink, absl::Status& status)
      : FileSystemWrapper(FileSystem::Default()),
        file_(std::move(file)),
        sink_(std::move(sink)),
        status_(status) {}

  const char* Name() const override { return "TableFileSystem"; }

  IOStatus GetFileSize(const std::string&, const IOOptions&, uint64_t* size,
                       IODebugContext*) override {
    *size = file_->size();
    return IOStatus::OK();
  }
  IOStatus NewRandomAccessFile(const std::string&, const FileOptions&,
                               std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
                               IODebugContext*) override {
    *result = std::make_unique<TableInput>(*file_, status_);
    return IOStatus::OK();
  }
  IOStatus NewWritableFile(const std::string&, const FileOptions&,
                           std::unique_ptr<rocksdb::FSWritableFile>* result,
                           IODebugContext*) override {
    *result = std::make_unique<TableOutput>(sink_, status_);
    return IOStatus::OK();
  }
  // A writer that has failed calls it. The name is not that of a file on disk.
  IOStatus DeleteFile(const std::string&, const IOOptions&, IODebugContext*) override {
    return IOStatus::OK();
  }

 private:
  const std::shared_ptr<ReadableFile> file_;
  const ByteSink sink_;
  absl::Status& status_;
};

}  // namespace

TableIo::TableIo(std::shared_ptr<ReadableFile> file)
    : env_(rocksdb::NewCompositeEnv(
          std::make_shared<TableFileSystem>(std::move(file), nullptr, status_))) {}

TableIo::TableIo(ByteSink sink)
    : env_(rocksdb::NewCompositeEnv(
          std::make_shared<TableFileSystem>(nullptr, std::move(sink), status_))) {}

TableIo::~TableIo() = default;

}  // namespace kindred
