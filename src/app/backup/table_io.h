// Lets RocksDB read or write one table file through a ReadableFile or a ByteSink, under any name.
// One thread at a time.
#ifndef KINDRED_BACKUP_TABLE_IO_H_
#define KINDRED_BACKUP_TABLE_IO_H_

#include <memory>

#include "files/folder.h"

namespace rocksdb {
class Env;
}

namespace kindred {

class TableIo {
 public:
  explicit TableIo(std::shared_ptr<ReadableFile> file);
  explicit TableIo(ByteSink sink);
  TableIo(const TableIo&) = delete;
  ~TableIo();

  // For rocksdb::Options. This object outlives their users.
  rocksdb::Env* env() const { return env_.get(); }
  // The first error of the file or the sink, in its own words. Neither is used after that.
  const absl::Status& status() const { return status_; }

 private:
  absl::Status status_;
  std::unique_ptr<rocksdb::Env> env_;
};

}  // namespace kindred

#endif  // KINDRED_BACKUP_TABLE_IO_H_
