#include "directory/log_plugins.h"

#include <rocksdb/file_system.h>
#include <rocksdb/merge_operator.h>

#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "directory/segment_folder.h"
#include "rocks/index_deletions.h"
#include "system/log.h"
#include "vlog/recovery.h"
#include "wal/log_check.h"
#include "wal/log_format.h"
#include "wal/log_reader.h"
#include "wal/sync_mark.h"

namespace kindred {
namespace {

class Appending : public rocksdb::MergeOperator {
 public:
  const char* Name() const override { return "kindred.Appending"; }

  bool FullMergeV2(const MergeOperationInput& in, MergeOperationOutput* out) const override {
    out->new_value = in.existing_value != nullptr ? in.existing_value->ToString() : "";
    for (const rocksdb::Slice& each : in.operand_list) out->new_value.append(each.ToStringView());
    return true;
  }

  bool PartialMergeMulti(const rocksdb::Slice&, const std::deque<rocksdb::Slice>& operands,
                         std::string* value, rocksdb::Logger*) const override {
    for (const rocksdb::Slice& each : operands) value->append(each.ToStringView());
    return true;
  }
};

using SyncBodies = std::function<rocksdb::Status()>;

class LogBehindBodies : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  LogBehindBodies(std::unique_ptr<rocksdb::FSWritableFile>&& file, SyncBodies sync_bodies)
      : FSWritableFileOwnerWrapper(std::move(file)), sync_bodies_(std::move(sync_bodies)) {}

  rocksdb::IOStatus Sync(const rocksdb::IOOptions& options,
                         rocksdb::IODebugContext* debug) override {
    rocksdb::Status status = sync_bodies_();
    if (!status.ok()) return rocksdb::status_to_io_status(std::move(status));
    return FSWritableFileOwnerWrapper::Sync(options, debug);
  }

 private:
  const SyncBodies sync_bodies_;
};

class BodiesFirstFileSystem : public rocksdb::FileSystemWrapper {
 public:
  BodiesFirstFileSystem(const std::shared_ptr<rocksdb::FileSystem>& base, SyncBodies sync_bodies)
      : FileSystemWrapper(base), sync_bodies_(std::move(sync_bodies)) {}
  const char* Name() const override { return "kindred.BodiesFirstFileSystem"; }

  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus status = FileSystemWrapper::NewWritableFile(name, options, file, debug);
    if (status.ok() && name.ends_with(".log"))
      *file = std::make_unique<LogBehindBodies>(std::move(*file), sync_bodies_);
    return status;
  }

 private:
  const SyncBodies sync_bodies_;
};

// The number of a log, and the sequence of one of its entries.
using LogPosition = std::pair<uint64_t, uint64_t>;

class LogCut : public rocksdb::WalFilter {
 public:
  explicit LogCut(LogPosition at) : at_(std::move(at)) {}
  const char* Name() const override { return "kindred.LogCut"; }

  WalProcessingOption LogRecordFound(unsigned long long log, const std::string&,
                                     const rocksdb::WriteBatch& batch, rocksdb::WriteBatch*,
                                     bool*) override {
    const uint64_t sequence = __builtin_bswap64(ByteReader(batch.Data()).U64());
    return LogPosition(log, sequence) == at_ ? WalProcessingOption::kStopReplay
                                             : WalProcessingOption::kContinueProcessing;
  }

 private:
  const LogPosition at_;
};

// It is the entry's second note.
std::string_view NoteOfBodies(const LogEntry& entry) {
  ByteReader in(std::string_view(entry.bytes).substr(kLogEntryHeaderBytes));
  if (in.U8() != kLogNoteTag) return {};
  in.Bytes();
  return in.U8() == kLogNoteTag ? in.Bytes() : std::string_view();
}

}  // namespace

rocksdb::ColumnFamilyDescriptor MakeLogColumn(rocksdb::ColumnFamilyOptions small) {
  small.merge_operator = std::make_shared<Appending>();
  small.table_properties_collector_factories.push_back(NewCompactOnIndexDeletion());
  small.bottommost_compression = small.compression;
  return {kLogColumnName, small};
}

std::unique_ptr<rocksdb::Env> WithBodiesSyncedFirst(rocksdb::Env& base, SyncBodies sync_bodies) {
  return rocksdb::NewCompositeEnv(
      std::make_shared<BodiesFirstFileSystem>(base.GetFileSystem(), std::move(sync_bodies)));
}

absl::StatusOr<std::unique_ptr<rocksdb::WalFilter>> CutAtMissingBody(const std::string& dir) {
  const SyncMark synced = ReadSyncMark(dir, MarkedFile::kLog).value_or(SyncMark());
  std::vector<std::string> notes;
  std::vector<LogPosition> positions;
  for (const LogFile& log : LogsIn(dir)) {
    if (log.number < synced.number) continue;
    LogReader reader(log.path);
    for (LogEntry entry; reader.Next(&entry);) {
      if (entry.all_synced_before) notes.clear(), positions.clear();
      const std::string_view note = NoteOfBodies(entry);
      if (note.empty() || (log.number == synced.number && entry.offset < synced.bytes)) continue;
      notes.emplace_back(note);
      positions.emplace_back(log.number, entry.sequence);
    }
    if (!reader.status().ok()) return reader.status();
  }
  SegmentFolder folder(dir, 1);
  const absl::StatusOr<size_t> whole = CountWholeCommits(folder, notes);
  if (!whole.ok()) return whole.status();
  if (*whole == notes.size()) return nullptr;
  Log(LogLevel::kWarning,
      "the last writes in {} were not synced and lack their values, as after a power cut, and are "
      "dropped",
      dir);
  return std::make_unique<LogCut>(positions[*whole]);
}

}  // namespace kindred
