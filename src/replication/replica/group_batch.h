// One storage batch that logs, shows or drops undecided groups, which may be of several stripes.
//
// The shares of one transaction that it logs become one *part record* (replica/stored_group.h).
// They usually end in one batch, too, which deletes the record. A batch that ends only some of them
// rewrites it, because a share that outlived its conclusion could bring a deleted key back. See
// Part in tests/models/decisions.py.
//
// A value on the stack of a thread that holds the locks of these stripes until it has committed.
#ifndef KINDRED_REPLICA_GROUP_BATCH_H_
#define KINDRED_REPLICA_GROUP_BATCH_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <span>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "base/rule.h"
#include "message/record_messages.h"
#include "store/store.h"

namespace kindred {

// What all part records of a node have in common. Any thread.
struct PartRecords {
  Rule rewrite = true;
  Rule keep_others = true;
  // Held from computing a record until its batch is queued, as several stripes rewrite one record.
  // It is taken after their locks.
  std::mutex mutex = {};
  uint64_t last_number = 0;  // no record outlives a restart (state/boot.h)
};

struct PartRecord;
struct PlaceInPart {
  std::shared_ptr<PartRecord> record;
  size_t index = 0;
};
// A stripe's shares that are in part records, by the actor and the time of their names.
using PlacesInParts = absl::flat_hash_map<std::pair<uint64_t, uint64_t>, PlaceInPart>;

class GroupBatch {
 public:
  // Without `parts`, each group is logged under its own key.
  explicit GroupBatch(Store& store, PartRecords* parts = nullptr) : store_(store), parts_(parts) {}
  GroupBatch(const GroupBatch&) = delete;

  // `places` are those of the group's stripe. `patches`: see EncodeGroup.
  void Log(const Guarded& group, std::span<const Change> patches, PlacesInParts* places);
  // Replaces a logged group by one with whole values, under its own key.
  void LogWhole(const Guarded& group, PlacesInParts* places);
  void Delete(const Guarded& group, PlacesInParts* places);
  Batch& changes() { return batch_; }
  // Without this call the batch is deferrable.
  void MarkUrgent() { is_urgent_ = true; }

  // The next Commit writes its sequence there.
  void ReportTo(uint64_t* sequence) { reports_.push_back(sequence); }
  // Bounds the batch's memory, and counts a group. REQUIRES: no group is half done
  void BeginGroup(const Guarded& group);
  size_t groups() const { return groups_; }
  // Queues what has been added, and starts anew. Returns the sequence of the last batch that it has
  // queued; 0: none.
  uint64_t Commit();

 private:
  const std::shared_ptr<PartRecord>& RecordFor(const Guarded& share);
  bool LeavePart(const Guarded& group, PlacesInParts* places);  // false: it is in none
  std::unique_lock<std::mutex> AddRecords();

  Store& store_;
  PartRecords* const parts_;
  size_t groups_ = 0;
  uint64_t sequence_ = 0;

  // Since the last Commit.
  Batch batch_;
  size_t bytes_ = 0;
  bool is_urgent_ = false;
  std::vector<std::shared_ptr<PartRecord>> records_;  // to be written
  std::vector<PlaceInPart> ended_;
  absl::InlinedVector<uint64_t*, 8> reports_;
};

}  // namespace kindred

#endif  // KINDRED_REPLICA_GROUP_BATCH_H_
