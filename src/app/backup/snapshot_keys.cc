#include "backup/snapshot_keys.h"

#include "base/hash.h"
#include "replica/stored_entries.h"

namespace kindred {

absl::Status ForEachSnapshotKey(RecordFiles& files, const SnapshotSummary& summary,
                                SnapshotKeyVisit visit, std::optional<int> only_db) {
  uint64_t keys = 0;
  for (uint8_t db = 0; db < DatabaseMap::kSize; ++db) {
    const uint8_t stored = summary.databases.Stored(db);
    if ((summary.used_dbs >> stored & 1) == 0 || only_db.value_or(db) != db) continue;
    for (files.Seek(""); files.valid() && IsRecordKey(files.key()); files.Next()) {
      if (FlaggedDbOf(files.key()) != stored) continue;
      const std::optional<Record> record = DecodeStoredRecord(files.value());
      if (!record.has_value()) return absl::DataLossError("a record of the snapshot is damaged");
      if (absl::Status status = visit(*SplitRecordKey(files.key()), db, *record); !status.ok())
        return status;
      ++keys;
    }
  }
  if (!files.status().ok() || only_db.has_value() || keys == summary.keys) return files.status();
  return absl::DataLossError("the snapshot does not have as many keys as its summary says");
}

bool HasConflict(const Record& record) { return record.versions.size() > 1 && !IsMergeDue(record); }

PageSource::Found SnapshotPages::Read(const PageName& name, uint8_t db, uint64_t hash,
                                      SharedBytes* bytes) {
  const auto flagged = static_cast<uint8_t>(db | kPageFlag);
  const auto stored = files_.Get(RecordKeyOf({slot_, kPagePlace, flagged, name.Encode()}));
  if (!stored.ok()) return Found::kDamaged;
  const Record record = DecodeStoredRecord(*stored).value_or(Record());
  for (const Version& version : record.versions) {
    if (Hash64(version.payload) != hash) continue;
    *bytes = version.payload;
    return Found::kYes;
  }
  return Found::kDamaged;
}

}  // namespace kindred
