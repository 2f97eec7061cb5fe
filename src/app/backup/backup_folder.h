// The folder of `kindred backup`. Backup 7 is the record file 000007.data, on top of its parent's
// files, and 000007.manifest, which is written last. Without its manifest a backup does not exist.
// No file is ever written again: a record file without a manifest uses up its number. So a writer
// that has lost the lock of a bucket cannot mix its files with those of another.
//
// A manifest has lines `name:number`. The last is the CRC-64 of the text before it.
// 000007.cluster has the ids of the cluster's nodes, one a line. Release 0.3.0 writes no such file,
// and would take a manifest with more lines for damaged.
//
// Errors are sentences for the user. Blocks on its files; one thread.
#ifndef KINDRED_BACKUP_BACKUP_FOLDER_H_
#define KINDRED_BACKUP_BACKUP_FOLDER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "backup/backup_series.h"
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

  // Tells it from all other backups, in any folder.
  std::string name() const { return std::to_string(checksum); }
  std::string Encode() const;
  static absl::StatusOr<BackupManifest> Decode(std::string_view text);
  bool operator==(const BackupManifest&) const = default;
};

class BackupFolder {
 public:
  // The most files that a backup needs.
  static constexpr size_t kChainMax = 32;

  // `control` outlives it.
  BackupFolder(std::unique_ptr<Folder> folder, const JobControl& control)
      : folder_(std::move(folder)), control_(control) {}

  // The numbers of its backups, ascending; an error if there is none.
  absl::StatusOr<std::vector<uint64_t>> List() const;
  absl::StatusOr<BackupManifest> ReadManifest(uint64_t number) const;
  // A backup's manifest, and before it those that it builds on. Number 0: the latest.
  absl::StatusOr<std::vector<BackupManifest>> ChainOf(uint64_t number) const;
  // The latest manifest that is not damaged. Its number is 0 if there is none.
  absl::StatusOr<BackupManifest> LatestManifest() const;
  // Reads its whole record file.
  absl::Status Check(const BackupManifest& backup) const;
  // Checks them first.
  absl::StatusOr<RecordFiles> Open(const std::vector<BackupManifest>& chain) const;

  // It is a full backup if it would otherwise need more than `chain_max` record files. Makes the
  // folder if it is missing, and locks it for the life of this object. Unless it `takes_over`, it
  // refuses the series of another cluster.
  absl::StatusOr<BackupManifest> Add(const SnapshotSource& source, size_t chain_max,
                                     const ClusterIdentity& cluster, bool takes_over);
  // Removes the backups before the latest `keep` and before all that those build on. Returns how
  // many. It removes nothing if one of their manifests cannot be read.
  // REQUIRES: Add has succeeded, and keep > 0
  absl::StatusOr<size_t> Prune(size_t keep);

 private:
  absl::StatusOr<NodeIds> ReadNodes(uint64_t number) const;
  // Returns whether the next backup may be one without keys.
  absl::StatusOr<bool> CheckSeries(const std::vector<std::string>& names,
                                   const ClusterIdentity& cluster) const;
  absl::Status ForeignSeries(std::string_view whose) const;
  RecordFiles OpenParent(uint64_t parent, size_t chain_max, BackupManifest* next) const;
  // Returns the record file, which is not yet committed.
  absl::StatusOr<std::unique_ptr<WritableFile>> WriteRecords(const SnapshotSource& source,
                                                             RecordFiles& base,
                                                             BackupManifest* next);
  absl::Status Commit(WritableFile& data, const NodeIds& nodes, const BackupManifest& next);
  absl::Status RemoveUnfinished(uint64_t after, uint64_t before);
  // Those files of the backup that are among `names`.
  absl::Status Remove(const std::vector<std::string>& names, uint64_t number);

  std::unique_ptr<Folder> folder_;
  const JobControl& control_;
};

}  // namespace kindred

#endif  // KINDRED_BACKUP_BACKUP_FOLDER_H_
