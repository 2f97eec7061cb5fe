#include "rocks/tables_alone.h"

#include <algorithm>

namespace kindred {

TablesAlone::TablesAlone(const std::string& dir, rocksdb::DBOptions options,
                         const std::vector<rocksdb::ColumnFamilyDescriptor>& columns) {
  options.wal_filter = this;
  rocksdb::DB* opened = nullptr;
  status_ = rocksdb::DB::OpenForReadOnly(options, dir, columns, &handles_, &opened);
  db_.reset(opened);
}

TablesAlone::~TablesAlone() {
  for (rocksdb::ColumnFamilyHandle* handle : handles_) {
    db_->DestroyColumnFamilyHandle(handle).PermitUncheckedError();
  }
}

uint64_t TablesAlone::FirstLog() const {
  if (!status_.ok() || first_logs_.empty()) return 0;
  return std::ranges::min_element(first_logs_, {}, [](const auto& each) { return each.second; })
      ->second;
}

uint64_t TablesAlone::FirstLogOf(const rocksdb::ColumnFamilyHandle& column) const {
  const auto found = first_logs_.find(column.GetID());
  return found == first_logs_.end() ? 0 : found->second;
}

}  // namespace kindred
