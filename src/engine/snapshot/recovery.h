// Crash recovery on a snapshot: resolves the writes that were in flight as the cluster would after
// a power failure. Undecided groups are applied or dropped whole (proposer/conclusion.h), prepared
// parts follow their transaction's decision (state/decisions.h), hints are delivered, and flushes
// are applied.
//
// A plain value.
#ifndef KINDRED_SNAPSHOT_RECOVERY_H_
#define KINDRED_SNAPSHOT_RECOVERY_H_

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "request/cluster_view.h"
#include "request/rules.h"
#include "store/store.h"
#include "value/value.h"

namespace kindred {

using RecordsByKey = std::map<std::string, Record, std::less<>>;

// What has been read of one node's snapshot. All of it is valid (replica/valid_entries.h).
struct RecoveryInput {
  std::vector<Entry> meta;  // flush watermarks and undecided groups
  std::vector<Entry> hints;
  std::map<std::string, std::string> records;  // of Recovery::KeysToRead
};

class Recovery {
 public:
  using Inputs = std::map<Peer, RecoveryInput>;

  // The record keys of all undecided groups, and of their decisions.
  static std::set<std::string> KeysToRead(const Inputs& inputs);

  // REQUIRES: the inputs are of a majority of each vnode's replicas
  Recovery(const Inputs& inputs, const ClusterView& view, const Rules& rules);

  // `records`: what the replicas have stored in the range, merged.
  void ApplyTo(std::string_view from, std::string_view until, RecordsByKey* records) const;

  // Whether that depends on more than those records and the flushes.
  bool AddsTo(std::string_view from, std::string_view until) const;
  uint64_t DigestOfFlushes() const;

 private:
  void ConcludeGroups(const Inputs& inputs, const ClusterView& view, const Rules& rules);

  std::array<uint64_t, kDatabases + 1> flushed_{};  // the own database's stays 0
  RecordsByKey concluded_;
  RecordsByKey hinted_;
};

}  // namespace kindred

#endif  // KINDRED_SNAPSHOT_RECOVERY_H_
