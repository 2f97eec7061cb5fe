// The folder of `kindred backup`. Backup 7 is the record file 000007.data, on top of its parent's
// files, and 000007.manifest, which is written last. Without its manifest a backup does not exist.
// No file of an earlier backup is ever written again.
//
// A manifest has lines `name:number`. The last is the CRC-64 of the text before it.
//
// Errors are sentences for the user. Blocks on the disk; one thread.
#ifndef KINDRED_BACKUP_BACKUP_FOLDER_H_
#define KINDRED_BACKUP_BACKUP_FOLDER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "backup/snapshot_download.h"

namespace kindred {

struct BackupManifest {
  // 2 may have the values of format 5 (store/keys.h), which a reader of 1 would take for strings.
  static constexpr uint64_t kFormat = 2;

  uint64_t number = 0;
  uint64_t time_ms = 0;  // Unix
  uint64_t keys = 0;
  uint64_t bytes = 0;  // of its record file, as is:
  uint64_t checksum = 0;
  uint64_t parent = 0;  // 0: it is a full backup
  uint64_t parent_checksum = 0;
  uint64_t format = kFormat;

  std::string Encode() const;
  static absl::StatusOr<BackupManifest> Decode(std::string_view text);
  bool operator==(const BackupManifest&) const = default;
};

class BackupFolder {
 public:
  // A backup is a full one if it would otherwise need more files.
  static constexpr size_t kChainMax = 32;

  // `control` outlives it.
  BackupFolder(std::string dir, const JobControl& control)
      : dir_(std::move(dir)), control_(control) {}

  // The numbers of its backups, ascending; an error if there is none.
  absl::StatusOr<std::vector<uint64_t>> List() const;
  // A backup's manifest, and before it those that it builds on. Number 0: the latest.
  absl::StatusOr<std::vector<BackupManifest>> ChainOf(uint64_t number) const;
  // Reads its whole record file.
  absl::Status Check(const BackupManifest& backup) const;
  // Checks them first.
  absl::StatusOr<RecordFiles> Open(const std::vector<BackupManifest>& chain) const;

  // Makes the folder if it is missing.
  absl::StatusOr<BackupManifest> Add(const SnapshotSource& source, bool is_full) const;

 private:
  std::string PathOf(uint64_t number, std::string_view extension) const;
  absl::Status Measure(const std::string& path, BackupManifest* manifest) const;
  RecordFiles OpenParent(BackupManifest* next) const;
  absl::Status Write(const SnapshotSource& source, RecordFiles& base, BackupManifest* next) const;

  const std::string dir_;
  const JobControl& control_;
};

}  // namespace kindred

#endif  // KINDRED_BACKUP_BACKUP_FOLDER_H_
