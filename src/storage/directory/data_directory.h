#ifndef KINDRED_DIRECTORY_DATA_DIRECTORY_H_
#define KINDRED_DIRECTORY_DATA_DIRECTORY_H_

// Opens the RocksDB database in a node's data directory, or says in one sentence why not and what
// to do. What it opens is Kindred's, in a format that this version knows, and locked against other
// processes: a directory with anything else in it is left as it is. So is one whose log has lost
// what was synced (wal/log_check.h).
//
// In the column `meta` the entry "format" holds one byte, the format's number. It is written last
// when a directory is set up, so without it a database is foreign, unless it is empty: then its
// creation was cut short, and goes on.

#include <rocksdb/db.h>
#include <rocksdb/sst_file_manager.h>
#include <rocksdb/wal_filter.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "rocks/background_pace.h"
#include "rocks/compression_choice.h"
#include "rocks/error_watch.h"
#include "rocks/rocks_options.h"
#include "wal/log_check.h"

namespace kindred {

// A file that is made before the database, and is there until an import into it is complete.
inline constexpr const char* kImportMarkerName = "IMPORTING";

// A database that is there opens on a full disk, too, as on one that refuses writes for another
// reason: but it can only be read, and `errors` has why from the start. Otherwise nobody could tell
// a node to give space back.
struct OpenDatabase {
  std::unique_ptr<rocksdb::Env> env;
  std::unique_ptr<rocksdb::WalFilter> log_cut;
  std::unique_ptr<rocksdb::DB> db;
  // In the order of MakeColumnFamilies. They are given back before `db` goes.
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  // Of format 7. `handles` lacks the last before that, and the last two before format 6.
  std::vector<rocksdb::ColumnFamilyDescriptor> columns;
  std::shared_ptr<BackgroundPace> pace;  // watches `db`, and is told before it is closed
  std::shared_ptr<ErrorWatch> errors;    // of `db`
  std::shared_ptr<CompressionChoice> compression = std::make_shared<CompressionChoice>();
  std::shared_ptr<rocksdb::SstFileManager> files;  // deletes those of `db`; null if it only reads
  rocksdb::FileLock* lock = nullptr;  // RocksDB itself takes none for what it only reads
};

// Tells the operator that the directory cannot be read, why, and what to do.
std::string ExplainUnreadable(std::string_view dir, std::string_view why);

// What opening the directory's database may write, as what its logs hold goes to tables first; and
// what is to stay free in any case.
uint64_t BytesToOpen(const std::string& dir, const RocksSettings& settings);

// `on_failure` is called when RocksDB meets its first error, and `sync_bodies` before it syncs a
// log, both on any thread. DataLoss: files are damaged.
absl::StatusOr<OpenDatabase> OpenDataDirectory(const std::string& dir,
                                               const RocksSettings& settings,
                                               std::function<void()> on_failure = {},
                                               std::function<rocksdb::Status()> sync_bodies = {});

// Syncs format 6 or 7, and then creates its columns. If a crash comes in between, the next start
// does that. The other handles stay in place. REQUIRES: it has a lower format
rocksdb::Status RaiseFormat(OpenDatabase* database, char format);

// What the logs have lost, oldest first. An error, too, if another process has the directory.
absl::StatusOr<std::vector<LogDamage>> FindDamage(const std::string& dir,
                                                  const RocksSettings& settings);

// What can be read of the column `meta`, whatever else is damaged. Nothing is changed. An error,
// too, if another process has the directory.
absl::StatusOr<std::vector<Entry>> PeekAtMeta(const std::string& dir);

// Makes the names in it durable.
void SyncDirectory(const std::string& dir);

// Gives all of it back. Nothing if it is closed.
void CloseDatabase(OpenDatabase* database);

}  // namespace kindred

#endif  // KINDRED_DIRECTORY_DATA_DIRECTORY_H_
