// Recovery of the undecided groups that a failed primary has left (replica/undecided_groups.h). The
// next primary writes the result of Conclude as a new group, before any other write of these keys
// (Primary::AwaitsConclusion). Groups that no request touches are recovered in the background
// (coordinator/concluder.h). These functions are pure.
#ifndef KINDRED_PROPOSER_CONCLUSION_H_
#define KINDRED_PROPOSER_CONCLUSION_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "base/rule.h"
#include "causal/record.h"
#include "replica/undecided_groups.h"

namespace kindred {

// `keys` includes all record keys that the groups write. `shown` has their visible records, merged
// from a majority. Returns the new records, with each group applied whole or not at all.
//
// A group is dropped if a later guarded version of one of its keys was computed without it. That
// version's base came from a majority that lacked the group, so the group was not committed and
// never can be. Any other group may be committed, and is adopted. Later groups are handled first,
// and an adopted group brings along those that it was computed from. A share that still names its
// commit record here was aborted, and is dropped.
std::vector<Record> Conclude(const std::vector<std::string>& keys, std::vector<Record> shown,
                             std::vector<UndecidedGroup> groups,
                             const std::function<uint64_t(uint8_t db)>& flushed,
                             Rule outlive_flush = true);

// Whether it writes a database that has not been flushed since. If it was decided, that write must
// not be lost, so a flush of its other keys does not drop it.
bool OutlivesFlush(const Guarded& group, const std::function<uint64_t(uint8_t db)>& flushed);

// By their names.
bool HasGroup(const std::vector<UndecidedGroup>& groups, const Guarded& group);
bool HasGroups(const std::vector<UndecidedGroup>& groups, const std::vector<UndecidedGroup>& some);

// The record keys that the groups write, each once.
absl::InlinedVector<std::string, 1> KeysOf(const std::vector<UndecidedGroup>& groups);

}  // namespace kindred

#endif  // KINDRED_PROPOSER_CONCLUSION_H_
