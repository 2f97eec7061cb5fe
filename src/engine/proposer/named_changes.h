// What commands have made of their keys, with a dot for each: the message of a guarded write.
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

// `changes`: by key; none: all stay as they are. Keys that stay get a dot, too: replicas then guard
// what was read, a group of unknown outcome is met through any of its keys, and a second primary
// finds that a command has been run. It is a marker where `may_mark` allows one (Guarded::Item).
// Otherwise the key's value is written again under that dot, which overtakes every undecided write
// of the key, and mends replicas that differ.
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
