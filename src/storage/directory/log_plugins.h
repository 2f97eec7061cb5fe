// What RocksDB has to do for the value log.
#ifndef KINDRED_DIRECTORY_LOG_PLUGINS_H_
#define KINDRED_DIRECTORY_LOG_PLUGINS_H_

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/wal_filter.h>

#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"

namespace kindred {

inline constexpr char kLogColumnName[] = "value-log";

// `small`: the options of any other small column. In this one, a merge appends.
rocksdb::ColumnFamilyDescriptor MakeLogColumn(rocksdb::ColumnFamilyOptions small);

// `base`, but each sync of a write-ahead log calls `sync_bodies` first, on any thread. A flush
// syncs the logs before it writes a table (DBImpl::SyncClosedLogs, or SyncClosedWals in 9.10), so
// no table is ahead of its bodies either.
std::unique_ptr<rocksdb::Env> WithBodiesSyncedFirst(rocksdb::Env& base,
                                                    std::function<rocksdb::Status()> sync_bodies);

// Ends the replay of the directory's logs at the first commit that lacks a body (vlog/recovery.h).
// Null: none does. Blocks on the disk.
absl::StatusOr<std::unique_ptr<rocksdb::WalFilter>> CutAtMissingBody(const std::string& dir);

}  // namespace kindred

#endif  // KINDRED_DIRECTORY_LOG_PLUGINS_H_
