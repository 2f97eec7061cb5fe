// The keys of a snapshot on disk, and the pages of their collections. One thread.
#ifndef KINDRED_BACKUP_SNAPSHOT_KEYS_H_
#define KINDRED_BACKUP_SNAPSHOT_KEYS_H_

#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "backup/record_files.h"
#include "causal/record.h"
#include "store/keys.h"
#include "value/pages.h"

namespace kindred {

// Database by database. `visit` also gets the number by which clients name that; its error ends
// the walk.
using SnapshotKeyVisit =
    absl::FunctionRef<absl::Status(const RecordKeyFields& key, uint8_t db, const Record& record)>;
absl::Status ForEachSnapshotKey(RecordFiles& files, const SnapshotSummary& summary,
                                SnapshotKeyVisit visit, std::optional<int> only_db = {});

// It has siblings that cannot be merged.
bool HasConflict(const Record& record);

class SnapshotPages final : public PageSource {
 public:
  // `files` outlives it.
  SnapshotPages(RecordFiles& files, uint16_t slot) : files_(files), slot_(slot) {}

  Found Read(const PageName& name, uint8_t db, uint64_t hash, SharedBytes* bytes) override;
  size_t missed() const override { return 0; }
  // These are for a merge of siblings, whose pages stay in memory.
  Dot NameTree() override { return {1, 1}; }
  size_t page_bytes() const override { return NoPages::kPageBytes; }
  Random& random() override { return random_; }

 private:
  RecordFiles& files_;
  const uint16_t slot_;
  Random random_{0};
};

}  // namespace kindred

#endif  // KINDRED_BACKUP_SNAPSHOT_KEYS_H_
