// The undecided groups that are logged with deltas in the place of values (replica/stored_group.h).
// Invariant: the store has the records that these deltas were made for. So a group has to be logged
// whole before one of its keys changes; and if it is still here when it is decided, its deltas can
// be stored as patches.
//
// Part of a stripe; guarded by its lock.
#ifndef KINDRED_REPLICA_LOGGED_DELTAS_H_
#define KINDRED_REPLICA_LOGGED_DELTAS_H_

#include <absl/container/flat_hash_map.h>
#include <absl/container/inlined_vector.h>

#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "replica/undecided_groups.h"

namespace kindred {

class LoggedDeltas {
 public:
  // `changes`: by item, as they are logged; may be empty.
  void Add(const UndecidedGroup& group, std::vector<Change> changes);
  // Returns its changes; none if it is not here.
  std::vector<Change> Remove(const Guarded& group);
  // A group that may write this record key; null if none does.
  UndecidedGroup AnyOf(std::string_view record_key) const;

 private:
  struct Logged {
    UndecidedGroup group;
    std::vector<Change> changes;
  };

  std::map<std::pair<uint64_t, uint64_t>, Logged> by_name_;
  absl::flat_hash_map<uint64_t, absl::InlinedVector<const Logged*, 1>> by_key_hash_;
};

}  // namespace kindred

#endif  // KINDRED_REPLICA_LOGGED_DELTAS_H_
