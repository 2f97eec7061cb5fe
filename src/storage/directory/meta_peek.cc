#include "directory/meta_peek.h"

#include <rocksdb/write_batch.h>

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "rocks/rocks_options.h"
#include "rocks/tables_alone.h"
#include "wal/log_check.h"
#include "wal/log_reader.h"

namespace kindred {

namespace {

using rocksdb::Slice;

// The entries of one column, as the changes that it is shown leave them.
class ColumnCopy : public rocksdb::WriteBatch::Handler {
 public:
  explicit ColumnCopy(uint32_t column) : column_(column) {}

  rocksdb::Status PutCF(uint32_t column, const Slice& key, const Slice& value) override {
    if (column == column_) entries_[key.ToString()] = value.ToString();
    return {};
  }
  rocksdb::Status DeleteCF(uint32_t column, const Slice& key) override {
    if (column == column_) entries_.erase(key.ToString());
    return {};
  }
  // `meta` has neither patches nor deleted ranges.
  rocksdb::Status MergeCF(uint32_t, const Slice&, const Slice&) override { return {}; }
  rocksdb::Status DeleteRangeCF(uint32_t, const Slice&, const Slice&) override { return {}; }

  rocksdb::Status AddTables(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle) {
    rocksdb::ReadOptions options;
    options.ignore_range_deletions = IgnoresRangeDeletions(Column::kMeta);
    const std::unique_ptr<rocksdb::Iterator> it(db.NewIterator(options, handle));
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      entries_[it->key().ToString()] = it->value().ToString();
    }
    return it->status();
  }

  rocksdb::Status AddLog(const std::string& path) {
    LogReader reader(path);
    LogEntry entry;
    while (reader.Next(&entry)) {
      rocksdb::Status status = rocksdb::WriteBatch(std::move(entry.bytes)).Iterate(this);
      if (!status.ok()) return status;
    }
    if (reader.status().ok()) return {};
    return rocksdb::Status::IOError(std::string(reader.status().message()));
  }

  void AppendTo(std::vector<Entry>* entries) const {
    for (const auto& [key, value] : entries_) entries->push_back({key, value});
  }

 private:
  const uint32_t column_;
  std::map<std::string, std::string> entries_;
};

}  // namespace

rocksdb::Status ReadWholeOfMeta(const std::string& dir, std::vector<Entry>* entries) {
  const auto columns = MakeColumnFamilies({}, nullptr);
  const TablesAlone tables(
      dir, MakeDbOptions({}),
      {columns[static_cast<size_t>(Column::kMeta)], columns[static_cast<size_t>(Column::kSearch)]});
  if (!tables.status().ok()) return tables.status();
  rocksdb::ColumnFamilyHandle* const handle = tables.handles().front();
  ColumnCopy meta(handle->GetID());
  rocksdb::Status status = meta.AddTables(tables.db(), handle);
  for (const LogFile& log : LogsIn(dir)) {
    if (status.ok() && log.number >= tables.FirstLogOf(*handle)) status = meta.AddLog(log.path);
  }
  meta.AppendTo(entries);
  return status;
}

}  // namespace kindred
