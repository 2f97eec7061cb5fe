// What becomes of groups of writes of which nobody knows whether they are decided, as their primary
// has died (replica/undecided_groups.h). The next one writes what Conclude says as a group of its
// own, before anything else that wants one of the keys (Primary::AwaitsConclusion); what nobody
// touches is concluded in the background (coordinator/concluder.h). Pure.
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

// `keys`: record keys, among them all that the groups write; `shown`: what a majority of their
// replicas shows of them, merged. Returns what the keys are to be: of each group all that it
// writes, or nothing.
//
// A group is dropped if one of its writes has been overtaken, by a guarded version that is later
// and was computed without it: whoever wrote that has asked a majority, and none of them kept the
// group or had anything that came of it, so it was not decided and cannot be any more. All others
// are adopted: they may be decided, and nobody has done anything that speaks against it. Later
// groups are looked at first, and what an adopted one was computed from is adopted with it. Of a
// part that still names a decision nothing is adopted: that says that all is dropped.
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
