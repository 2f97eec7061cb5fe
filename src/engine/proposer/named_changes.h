// Turns the result of commands into the proposal that a primary sends to the replicas: step 3 of a
// write in docs/internals/protocol.md. To *name* a change is to give it a dot within the primary's
// grant. Each key of the proposal also carries the context of its base, which the replicas check.
//
// Nothing is sent or stored here; proposer/guarded_write.h does that. Called on the primary's loop,
// under the stripe's lock.
#ifndef KINDRED_PROPOSER_NAMED_CHANGES_H_
#define KINDRED_PROPOSER_NAMED_CHANGES_H_

#include <cstdint>
#include <vector>

#include "absl/functional/function_ref.h"
#include "proposer/base_records.h"
#include "proposer/primary_deps.h"

namespace kindred {

struct NamedChanges {
  Guarded message;        // the proposal, with whole values
  CachedRecords entries;  // the primary's own record of each of its keys
  // Empty, or for each key a delta to send in place of the whole value (GuardedWrite::Send).
  std::vector<Change> patches;
  HistoryEntry history;  // which version each new one descends from; the caller adds completions
};

// `changes` has one entry for each record of `base`, or none if no key changes.
//
// A key that was only read gets a dot too. So the replicas validate the read, an undecided group is
// found through any of its keys, and a second primary sees that a command has run. If `may_mark`
// allows it, the key gets a *marker*: a dot without a version. Otherwise it is confirmed: its value
// is written again, which supersedes every uncommitted write and repairs replicas that differ.
//
// `alone`: there is no other replica. `until`: the timestamp at which the grant ends. Returns false
// if no dot is left below that.
bool NameChanges(const PrimaryDeps& deps, const BaseRecords& base, std::vector<Change> changes,
                 absl::FunctionRef<bool(size_t key)> may_mark, bool alone, uint64_t until,
                 uint64_t now_ms, NamedChanges* named);

// For the i-th record of `base`: fills in its key, context, flush watermark and a new dot. False:
// as above.
bool NameItem(const PrimaryDeps& deps, const BaseRecords& base, size_t i, uint64_t until,
              uint64_t now_ms, Guarded::Item* item);
// Links the item's dot to the version of the i-th record that it descends from.
HistoryEntry::Link LinkOf(const Guarded::Item& item, const BaseRecords& base, size_t i,
                          const Rules& rules);

}  // namespace kindred

#endif  // KINDRED_PROPOSER_NAMED_CHANGES_H_
