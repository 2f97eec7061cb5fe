// A stored snapshot: RocksDB table files, of which each holds what has changed since those before
// it. An empty value is a deletion.
//
//   record key            -> record                        snapshot/client_snapshots.h
//   0xff "digest" slot:u16 -> digest:u64                   where the slot has one
//   0xff "functions"      -> the payload of FUNCTION DUMP
//   0xff "indexes"        -> the commands that define search indexes, in RESP   if there are any
//   0xff "partial"        -> a sentence on what it may lack   only in a partial one
//   0xff "summary"        -> time_ms:u64 epoch_ms:u64 keys:u64 used_dbs:u16 databases
//   0xff "users"          -> the lines of ACL LIST
//
// Errors are sentences for the user. Blocks on its files; each object is of one thread.
#ifndef KINDRED_BACKUP_RECORD_FILES_H_
#define KINDRED_BACKUP_RECORD_FILES_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "files/folder.h"
#include "topology/database_map.h"

namespace kindred {

inline constexpr std::string_view kDigestEntry = "\377digest";
inline constexpr std::string_view kFunctionsEntry = "\377functions";
inline constexpr std::string_view kIndexesEntry = "\377indexes";
inline constexpr std::string_view kPartialEntry = "\377partial";
inline constexpr std::string_view kSummaryEntry = "\377summary";
inline constexpr std::string_view kUsersEntry = "\377users";

struct SnapshotSummary {
  uint64_t time_ms = 0;  // as in Call
  uint64_t epoch_ms = 0;
  uint64_t keys = 0;
  uint16_t used_dbs = 0;  // a bit for each stored number
  DatabaseMap databases;

  std::string Encode() const;
};

class RecordFiles {
 public:
  // The oldest first; there may be none.
  static absl::StatusOr<RecordFiles> Open(const std::vector<std::shared_ptr<ReadableFile>>& inputs);

  // Empty: there is none.
  absl::StatusOr<std::string> Get(std::string_view key);
  absl::StatusOr<SnapshotSummary> Summary();

  // A cursor, which Get does not move. It ends with the first error, also with one of Get.
  void Seek(std::string_view key);
  bool valid() const { return current_ != nullptr; }
  std::string_view key() const;
  std::string_view value() const;
  void Next();
  const absl::Status& status() const { return status_; }

 private:
  struct File;

  void FindCurrent();
  void PassCurrent();

  std::vector<std::shared_ptr<File>> files_;  // the newest first
  File* current_ = nullptr;
  absl::Status status_;
};

// Is given a whole snapshot, and writes where that differs from `base`.
class RecordFileWriter {
 public:
  // `base` outlives it.
  RecordFileWriter(ByteSink sink, RecordFiles& base);
  ~RecordFileWriter();

  // REQUIRES: nothing was added
  bool has_base() const { return base_.valid(); }
  // The keys must ascend.
  absl::Status Add(std::string_view key, std::string_view value);
  // The base's entries of a range stay, as far as `keeps` says so. It counts as adding them.
  absl::Status Keep(std::string_view from, std::string_view until,
                    absl::FunctionRef<bool(std::string_view key, std::string_view value)> keeps);
  // Adds a key whose value is not at hand. The base's stays if `is_same` says so. Otherwise the
  // value is *owed*, and later entries wait in memory.
  absl::Status AddLater(std::string_view key,
                        absl::FunctionRef<bool(std::string_view value)> is_same);
  const std::deque<std::string>& owed() const { return owed_; }
  // The value of the first of them.
  absl::Status Supply(std::string_view value);
  // REQUIRES: none is owed
  absl::Status Finish();

 private:
  struct Table;

  void Put(std::string_view key, std::string_view value);
  void Write(std::string_view key, std::string_view value);
  absl::Status status() const;

  RecordFiles& base_;
  const std::unique_ptr<Table> table_;
  std::deque<std::string> owed_;
  std::deque<std::pair<std::string, std::string>> waiting_;
};

}  // namespace kindred

#endif  // KINDRED_BACKUP_RECORD_FILES_H_
