// What commands have made of their keys, with a dot for each: the message of a guarded write.
#ifndef KINDRED_PRIMARY_NAMED_CHANGES_H_
#define KINDRED_PRIMARY_NAMED_CHANGES_H_

#include <cstdint>
#include <vector>

#include "primary/base_records.h"
#include "primary/primary_parts.h"

namespace kindred {

struct NamedChanges {
  Guarded message;              // with whole values
  CachedRecords entries;        // of its items
  std::vector<Change> patches;  // see GuardedWrite::Send
};

// `changes`: by key; none: all are written as they are. Where there are others, keys that stay as
// they are get a version, too: an earlier group that only a few replicas have, and of which a
// majority knows nothing, is then overtaken in all keys that the two share, and can not come to
// light in one of them while it has lost in another.
//
// `alone`: there is no other replica. False: no dots are left before `until`, where the grant ends.
// REQUIRES: the stripe's lock.
bool NameChanges(const PrimaryParts& parts, const BaseRecords& base, std::vector<Change> changes,
                 bool alone, uint64_t until, uint64_t now_ms, NamedChanges* named);

}  // namespace kindred

#endif  // KINDRED_PRIMARY_NAMED_CHANGES_H_
