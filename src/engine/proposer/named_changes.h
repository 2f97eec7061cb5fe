// Builds the message of a guarded write from the commands' changes, with a new dot for each key.
#ifndef KINDRED_PROPOSER_NAMED_CHANGES_H_
#define KINDRED_PROPOSER_NAMED_CHANGES_H_

#include <cstdint>
#include <vector>

#include "absl/functional/function_ref.h"
#include "proposer/base_records.h"
#include "proposer/primary_deps.h"

namespace kindred {

struct NamedChanges {
  Guarded message;              // with whole values
  CachedRecords entries;        // of its items
  std::vector<Change> patches;  // see GuardedWrite::Send
  HistoryEntry history;         // without completions
};

// `changes` is by key, or empty if nothing changes. Unchanged keys get a dot too. So replicas
// validate what was read, an undecided group is found through any of its keys, and a second primary
// sees that a command has run. Such a key gets a marker if `may_mark` allows it (Guarded::Item).
// Otherwise its value is written again, which supersedes every uncommitted write of the key and
// repairs replicas that differ.
//
// `alone`: there is no other replica. False: no dots are left before `until`, where the grant ends.
// REQUIRES: the stripe's lock.
bool NameChanges(const PrimaryDeps& deps, const BaseRecords& base, std::vector<Change> changes,
                 absl::FunctionRef<bool(size_t key)> may_mark, bool alone, uint64_t until,
                 uint64_t now_ms, NamedChanges* named);

// Fills in the key, base, watermark and dot of the i-th record's item. False: as above.
bool NameItem(const PrimaryDeps& deps, const BaseRecords& base, size_t i, uint64_t until,
              uint64_t now_ms, Guarded::Item* item);
HistoryEntry::Link LinkOf(const Guarded::Item& item, const BaseRecords& base, size_t i,
                          const Rules& rules);

}  // namespace kindred

#endif  // KINDRED_PROPOSER_NAMED_CHANGES_H_
