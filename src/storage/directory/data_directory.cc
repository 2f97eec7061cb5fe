#include "directory/data_directory.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>

#include "base/upgrade.h"
#include "directory/disk_probe.h"
#include "directory/leftovers.h"
#include "directory/log_plugins.h"
#include "directory/meta_peek.h"
#include "directory/reserve.h"
#include "rocks/tables_alone.h"
#include "store/keys.h"
#include "system/log.h"
#include "system/privacy.h"
#include "wal/manifest_check.h"
#include "wal/sync_mark.h"

namespace kindred {

namespace {

namespace fs = std::filesystem;

// A manifest, a new log and what is filled ahead of it.
constexpr uint64_t kBytesToOpen = 8u << 20;
constexpr uint64_t kDeletedAtOnceBytes = 2u << 20;  // see Database::PaceDeletions

// An empty folder that keeps the doubt from before RocksDB cuts off a tail until `meta` has it.
fs::path TornMarker(const std::string& dir) { return fs::path(dir) / "000000.torn"; }

absl::Status Refuse(const std::string& sentence) { return absl::FailedPreconditionError(sentence); }

bool Contains(std::string_view text, std::string_view needle) {
  return text.find(needle) != std::string_view::npos;
}

// RocksDB tells these apart in its message only.
absl::Status Explain(const std::string& dir, const rocksdb::Status& status) {
  std::string text = status.ToString();
  bool lock = Contains(text, "lock file") || Contains(text, "lock hold");
  if (lock && !Contains(text, "Permission denied")) {
    return Refuse(fmt::format("the data directory {} is in use by another process", dir));
  }
  if (status.IsNoSpace() || Contains(text, "No space left")) {
    return Refuse(fmt::format("the disk of the data directory {} is full; free some space", dir));
  }
  if (Contains(text, "Permission denied") || Contains(text, "Read-only file system")) {
    return Refuse(fmt::format("the data directory {} cannot be written to: {}", dir, text));
  }
  const std::string sentence = ExplainUnreadable(dir, text);
  const bool is_damaged = status.IsCorruption() && !Contains(text, "Too many open files");
  return is_damaged ? absl::DataLossError(sentence) : Refuse(sentence);
}

absl::Status CreateDirectory(const fs::path& dir) {
  std::error_code error;
  std::vector<fs::path> created;
  for (fs::path path = dir; !path.empty() && !fs::exists(path, error); path = path.parent_path()) {
    created.push_back(path);
    if (path == path.parent_path()) break;
  }
  error.clear();
  fs::create_directories(dir, error);
  if (error || !fs::is_directory(dir, error)) {
    return Refuse(fmt::format("the data directory {} cannot be created: {}", dir.string(),
                              error ? error.message() : "it is not a directory"));
  }
  // A new directory's name is an entry of its parent, which has to reach the disk as well.
  for (const fs::path& path : created) SyncDirectory(path.parent_path());
  return absl::OkStatus();
}

bool StartsWith(std::string_view text, std::string_view start) {
  return text.substr(0, start.size()) == start;
}

bool EndsWith(std::string_view text, std::string_view end) {
  return text.size() >= end.size() && text.substr(text.size() - end.size()) == end;
}

// REQUIRES: there is no file CURRENT, which RocksDB makes when all else of a new database is there.
absl::Status CheckNothingForeign(const std::string& dir, const std::string& expected_file) {
  std::error_code error;
  for (const fs::directory_entry& entry : fs::directory_iterator(dir, error)) {
    std::string name = entry.path().filename().string();
    if (EndsWith(name, ".sst") || EndsWith(name, ".blob") || EndsWith(name, ".log") ||
        EndsWith(name, ".vlog")) {
      return Refuse(
          ExplainUnreadable(dir, fmt::format("it has {} but lost its file CURRENT", name)));
    }
    bool left_by_a_start =
        name == "LOCK" || name == "IDENTITY" || name == "lost+found" || name == kReserveName ||
        name == kSyncMarkName || name == kImportMarkerName || StartsWith(name, "LOG") ||
        StartsWith(name, "MANIFEST-") || StartsWith(name, "OPTIONS-") || EndsWith(name, ".dbtmp");
    std::error_code ignored;
    if (!left_by_a_start && name != expected_file && !entry.is_socket(ignored)) {
      return Refuse(
          fmt::format("the data directory {} holds something else, such as {}; choose an "
                      "empty one",
                      dir, name));
    }
  }
  if (error) {
    return Refuse(fmt::format("the data directory {} cannot be read: {}", dir, error.message()));
  }
  return absl::OkStatus();
}

absl::Status ForeignDatabase(const std::string& dir) {
  return Refuse(
      fmt::format("the data directory {} holds a database that is not Kindred's; choose "
                  "an empty one",
                  dir));
}

bool IsEmpty(rocksdb::DB* db, const std::vector<rocksdb::ColumnFamilyHandle*>& handles) {
  return std::all_of(handles.begin(), handles.end(), [&](rocksdb::ColumnFamilyHandle* handle) {
    std::unique_ptr<rocksdb::Iterator> it(db->NewIterator(rocksdb::ReadOptions(), handle));
    it->SeekToFirst();
    return !it->Valid() && it->status().ok();
  });
}

void GiveBack(rocksdb::DB* db, const std::vector<rocksdb::ColumnFamilyHandle*>& handles) {
  for (rocksdb::ColumnFamilyHandle* handle : handles) {
    db->DestroyColumnFamilyHandle(handle).PermitUncheckedError();
  }
}

using Families = std::vector<rocksdb::ColumnFamilyDescriptor>;

Families AllColumns(const RocksSettings& settings, const std::shared_ptr<BackgroundPace>& pace) {
  Families columns = MakeColumnFamilies(settings, pace);
  columns.push_back(MakeLogColumn(columns[static_cast<size_t>(Column::kHints)].options));
  return columns;
}

size_t ColumnsOfFormat(char format) {
  return format >= kFormatOfValueLog ? kColumns + 1
                                     : kColumns - (format < kFormatOfHeaders ? 1 : 0);
}

absl::Status CheckManifest(const std::string& dir) {
  const std::optional<uint64_t> offset = FindManifestDamage(dir);
  if (!offset.has_value()) return absl::OkStatus();
  return absl::DataLossError(
      ExplainUnreadable(dir, fmt::format("its MANIFEST is damaged at byte {}", *offset)));
}

absl::StatusOr<Families> PresentColumns(const std::string& dir, const RocksSettings& settings) {
  if (absl::Status manifest = CheckManifest(dir); !manifest.ok()) return manifest;
  std::vector<std::string> names;
  rocksdb::Status status = rocksdb::DB::ListColumnFamilies(MakeDbOptions(settings), dir, &names);
  if (!status.ok()) return Explain(dir, status);
  std::vector<rocksdb::ColumnFamilyDescriptor> ours = AllColumns(settings, nullptr);
  std::vector<rocksdb::ColumnFamilyDescriptor> present;
  for (const std::string& name : names) {
    auto same_name = [&](const auto& descriptor) { return descriptor.name == name; };
    auto it = std::find_if(ours.begin(), ours.end(), same_name);
    if (it == ours.end()) return ForeignDatabase(dir);
    present.push_back(*it);
  }
  return present;
}

absl::Status CheckLogs(const std::string& dir, const RocksSettings& settings) {
  const auto damage = FindDamage(dir, settings);
  if (!damage.ok()) return damage.status();
  if (damage->empty()) return absl::OkStatus();
  return absl::DataLossError(fmt::format(
      "the log {} is damaged at byte {}, and starting would drop all later writes; "
      "a member of a cluster refills itself from the others. If there is no other copy, "
      "`kindred salvage {}` recovers the intact writes",
      damage->front().path, damage->front().offset, dir));
}

// Looks at the column families that are there, before anything is changed.
absl::Status CheckOwnDatabase(const std::string& dir, const RocksSettings& settings,
                              size_t* columns) {
  const auto present = PresentColumns(dir, settings);
  if (!present.ok()) return present.status();
  for (const rocksdb::ColumnFamilyDescriptor& each : *present) {
    if (each.name == kColumnNames.back() || each.name == kLogColumnName) ++*columns;
  }
  if (present->size() == *columns) return absl::OkStatus();

  // Either somebody else's database, or one of ours whose creation was cut short.
  rocksdb::DB* opened = nullptr;
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  const rocksdb::Status status =
      rocksdb::DB::OpenForReadOnly(MakeDbOptions(settings), dir, *present, &handles, &opened);
  if (!status.ok()) return Explain(dir, status);
  std::unique_ptr<rocksdb::DB> db(opened);
  bool empty = IsEmpty(db.get(), handles);
  GiveBack(db.get(), handles);
  return empty ? absl::OkStatus() : ForeignDatabase(dir);
}

absl::Status CheckOrWriteFormat(const std::string& dir, const OpenDatabase& database) {
  rocksdb::ColumnFamilyHandle* meta = database.handles[static_cast<size_t>(Column::kMeta)];
  std::string format;
  rocksdb::Status status = database.db->Get(rocksdb::ReadOptions(), meta, kFormatKey, &format);
  if (!status.ok() && !status.IsNotFound()) return Explain(dir, status);
  const uint8_t number = format.size() == 1 ? static_cast<uint8_t>(format[0]) : 0;
  if (number >= kFormatOfStrings && number <= kFormatAfterFinalize) return absl::OkStatus();
  const bool is_new = status.IsNotFound();
  if (is_new && !IsEmpty(database.db.get(), database.handles)) return ForeignDatabase(dir);
  // All that an older one has written is read as it is, but the older Kindred may not read what
  // comes now.
  if (is_new || (number != 0 && number < kFormatOfStrings)) {
    rocksdb::WriteOptions synced;
    synced.sync = true;
    status = database.db->Put(synced, meta, kFormatKey, std::string(1, kFormatOfStrings));
    return status.ok() ? absl::OkStatus() : Explain(dir, status);
  }
  return Refuse(
      fmt::format("the data directory {} was written by a newer Kindred, in format {} "
                  "where this one knows {}; run the newer one",
                  dir, number, int{kFormatAfterFinalize}));
}

absl::Status CheckNotInUse(const std::string& dir) {
  rocksdb::FileLock* lock = nullptr;
  const rocksdb::Status status = rocksdb::Env::Default()->LockFile(dir + "/LOCK", &lock);
  if (!status.ok()) return Explain(dir, status);
  rocksdb::Env::Default()->UnlockFile(lock).PermitUncheckedError();
  return absl::OkStatus();
}

absl::Status CheckSpace(const std::string& dir, const RocksSettings& settings) {
  uint64_t free_bytes = FreeDiskBytes(dir);
  if (free_bytes >= settings.disk_reserve_bytes) return absl::OkStatus();
  return Refuse(
      fmt::format("the disk of the data directory {} is full, with {} bytes free where "
                  "at least {} are needed; free some space",
                  dir, free_bytes, settings.disk_reserve_bytes));
}

rocksdb::Status ReadFormat(const OpenDatabase& database, std::string* format) {
  return database.db->Get({}, database.handles[static_cast<size_t>(Column::kMeta)], kFormatKey,
                          format);
}

rocksdb::Status CreateColumnsIfDue(OpenDatabase* database) {
  std::string format;
  rocksdb::Status status = ReadFormat(*database, &format);
  std::vector<rocksdb::ColumnFamilyHandle*>& handles = database->handles;
  while (status.ok() && handles.size() < ColumnsOfFormat(format[0])) {
    const rocksdb::ColumnFamilyDescriptor& column = database->columns[handles.size()];
    rocksdb::ColumnFamilyHandle* handle = nullptr;
    status = database->db->CreateColumnFamily(column.options, column.name, &handle);
    if (handle != nullptr) handles.push_back(handle);
    if (status.ok() && column.name == kLogColumnName)
      status = database->db->SetOptions(handles.front(), {{"enable_blob_files", "false"}});
  }
  return status;
}

absl::Status NoteDoubtfulTail(const std::string& dir) {
  if (!HasDoubtfulTail(dir)) return absl::OkStatus();
  Log(LogLevel::kWarning,
      "the last write in the log of {} is incomplete, as after a power cut, and is dropped; a "
      "member of a cluster first repairs itself from the other replicas",
      dir);
  std::error_code error;
  fs::create_directory(TornMarker(dir), error);
  SyncDirectory(dir);
  if (!error) return absl::OkStatus();
  return Explain(dir, rocksdb::Status::IOError(error.message()));
}

rocksdb::Status StoreTornMarker(const std::string& dir, const OpenDatabase& database) {
  std::error_code error;
  if (!fs::exists(TornMarker(dir), error)) return {};
  rocksdb::WriteOptions synced;
  synced.sync = true;
  rocksdb::Status status = database.db->Put(
      synced, database.handles[static_cast<size_t>(Column::kMeta)], kTornLogKey, "");
  if (status.ok()) fs::remove(TornMarker(dir), error);
  return status;
}

absl::StatusOr<OpenDatabase> OpenToWrite(const std::string& dir, const RocksSettings& settings,
                                         const Families& columns, OpenDatabase database) {
  rocksdb::DBOptions options = MakeDbOptions(settings);
  options.env = database.env.get();
  options.wal_filter = database.log_cut.get();
  options.listeners = {database.errors, database.compression};
  database.files.reset(rocksdb::NewSstFileManager(
      options.env, nullptr, "", /*rate_bytes_per_sec=*/0, /*delete_existing_trash=*/true, nullptr,
      /*max_trash_db_ratio=*/0, kDeletedAtOnceBytes));
  options.sst_file_manager = database.files;
  rocksdb::DB* opened = nullptr;
  const rocksdb::Status opening =
      rocksdb::DB::Open(options, dir, columns, &database.handles, &opened);
  if (!opening.ok()) return Explain(dir, opening);
  database.db.reset(opened);
  database.handles.reserve(database.columns.size());
  absl::Status status = CheckOrWriteFormat(dir, database);
  rocksdb::Status written = status.ok() ? CreateColumnsIfDue(&database) : rocksdb::Status();
  if (status.ok() && written.ok()) written = StoreTornMarker(dir, database);
  if (!written.ok()) status = Explain(dir, written);
  if (!status.ok()) {
    CloseDatabase(&database);
    return status;
  }
  database.pace->Watch(opened);
  return database;
}

absl::StatusOr<OpenDatabase> OpenToRead(const std::string& dir, const RocksSettings& settings,
                                        const Families& columns, const absl::Status& why,
                                        OpenDatabase database) {
  rocksdb::Status opening = rocksdb::Env::Default()->LockFile(dir + "/LOCK", &database.lock);
  if (!opening.ok()) return Explain(dir, opening);
  rocksdb::DB* opened = nullptr;
  rocksdb::DBOptions options = MakeDbOptions(settings);
  options.wal_filter = database.log_cut.get();
  opening = rocksdb::DB::OpenForReadOnly(options, dir, columns, &database.handles, &opened);
  database.db.reset(opened);
  // What cannot be opened so either is one whose creation was cut short, and wants to be written.
  const absl::Status status =
      opening.ok() ? CheckOrWriteFormat(dir, database)
                   : Refuse(fmt::format("the data directory {} cannot be written to: {}", dir,
                                        std::string(why.message())));
  if (!status.ok()) {
    CloseDatabase(&database);
    return status;
  }
  RemoveLeftovers(dir, *opened, database.handles);
  database.errors->Note(rocksdb::Status::IOError(std::string(why.message())));
  return database;
}

}  // namespace

std::string ExplainUnreadable(std::string_view dir, std::string_view why) {
  return fmt::format(
      "the data directory {} cannot be read: {}; keep its files, and restore it or start with an "
      "empty one, which needs --join if this node is a member of a cluster",
      dir, why);
}

uint64_t BytesToOpen(const std::string& dir, const RocksSettings& settings) {
  uint64_t bytes = kBytesToOpen;
  for (const LogFile& log : LogsIn(dir)) bytes += log.bytes;
  return std::max(bytes, LeastFreeBytes(settings));
}

absl::StatusOr<OpenDatabase> OpenDataDirectory(const std::string& dir,
                                               const RocksSettings& settings,
                                               std::function<void()> on_failure,
                                               std::function<rocksdb::Status()> sync_bodies) {
  absl::Status status = CreateDirectory(dir);
  if (!status.ok()) return status;
  std::error_code error;
  bool exists = fs::exists(fs::path(dir) / "CURRENT", error);
  size_t present = ColumnsOfFormat(kFormatOfStrings);
  status = exists ? CheckOwnDatabase(dir, settings, &present)
                  : CheckNothingForeign(dir, settings.expected_file);
  if (status.ok() && exists && !settings.accepts_log_gaps) status = CheckLogs(dir, settings);
  if (status.ok() && !exists) status = CheckSpace(dir, settings);
  if (!status.ok()) return status;
  // RocksDB makes its files readable by everybody. One that this user cannot close is not its own.
  if (const absl::Status closed = CloseToOtherUsers(dir); !closed.ok()) {
    Log(LogLevel::kWarning, "a file in the data directory stays open to other users: {}",
        std::string(closed.message()));
  }

  OpenDatabase database;
  database.pace = std::make_shared<BackgroundPace>(settings.memtable_bytes);
  database.errors = std::make_shared<ErrorWatch>(std::move(on_failure));
  if (!sync_bodies) sync_bodies = [] { return rocksdb::Status(); };
  database.env = WithBodiesSyncedFirst(*MakeDbOptions(settings).env, std::move(sync_bodies));
  Families columns = database.columns = AllColumns(settings, database.pace);
  columns.resize(present);
  if (present == ColumnsOfFormat(kFormatOfValueLog)) {
    columns.front().options.enable_blob_files = false;
    auto cut = CutAtMissingBody(dir);
    if (!cut.ok())
      return Explain(dir, rocksdb::Status::IOError(std::string(cut.status().message())));
    database.log_cut = *std::move(cut);
  }
  if (exists) {
    const absl::Status disk = ProbeDiskOrGiveUpReserve(dir, BytesToOpen(dir, settings));
    if (!disk.ok()) return OpenToRead(dir, settings, columns, disk, std::move(database));
    if (status = NoteDoubtfulTail(dir); !status.ok()) return status;
  } else {
    fs::remove(fs::path(dir) / kSyncMarkName, error);  // of a store that was here before
  }
  return OpenToWrite(dir, settings, columns, std::move(database));
}

rocksdb::Status RaiseFormat(OpenDatabase* database, char format) {
  rocksdb::ColumnFamilyHandle* const meta = database->handles[static_cast<size_t>(Column::kMeta)];
  std::string before;
  rocksdb::WriteBatch batch;
  rocksdb::WriteOptions synced;
  synced.sync = true;
  rocksdb::Status status = ReadFormat(*database, &before);
  if (status.ok() && before[0] < kFormatOfHeaders)
    status = batch.Put(meta, kValueFormatKey, before);
  if (status.ok()) status = batch.Put(meta, kFormatKey, {&format, 1});
  if (status.ok()) status = database->db->Write(synced, &batch);
  return status.ok() ? CreateColumnsIfDue(database) : status;
}

absl::StatusOr<std::vector<LogDamage>> FindDamage(const std::string& dir,
                                                  const RocksSettings& settings) {
  if (absl::Status status = CheckNotInUse(dir); !status.ok()) return status;
  auto damage = FindLogDamage(dir, 0);
  // RocksDB is asked only then, as it takes its time.
  if (damage.ok() && !damage->empty()) {
    const auto columns = PresentColumns(dir, settings);
    if (!columns.ok()) return columns.status();
    damage = FindLogDamage(dir, TablesAlone(dir, MakeDbOptions(settings), *columns).FirstLog());
  }
  if (damage.ok()) return damage;
  return Refuse(fmt::format("the data directory {} cannot be read: {}", dir,
                            std::string(damage.status().message())));
}

absl::StatusOr<std::vector<Entry>> PeekAtMeta(const std::string& dir) {
  if (absl::Status status = CheckNotInUse(dir); !status.ok()) return status;
  if (absl::Status status = CheckManifest(dir); !status.ok()) return status;
  std::vector<Entry> entries;
  const rocksdb::Status status = ReadWholeOfMeta(dir, &entries);
  if (!status.ok()) return Explain(dir, status);
  return entries;
}

void SyncDirectory(const std::string& dir) {
  int fd = open(dir.empty() ? "." : dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return;
  fsync(fd);
  close(fd);
}

void CloseDatabase(OpenDatabase* database) {
  if (database->db != nullptr) {
    database->pace->Watch(nullptr);
    GiveBack(database->db.get(), database->handles);
    database->handles.clear();
    database->db->Close().PermitUncheckedError();
    database->db.reset();
    database->files.reset();
  }
  if (database->lock != nullptr) {
    rocksdb::Env::Default()
        ->UnlockFile(std::exchange(database->lock, nullptr))
        .PermitUncheckedError();
  }
}

}  // namespace kindred
