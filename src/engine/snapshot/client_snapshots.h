// KINDRED SNAPSHOT, by which backups and exports read the cluster. A connection has at most one
// snapshot. It ends with its last page, with the connection, or after an hour without a command.
//
//   BEGIN                   -> [time_ms, epoch_ms, databases, digests]
//   BEGIN PARTIAL           -> the same, and [vnodes, below majority, without copy]
//   NEXT count [from until] -> [slot, page, pace]
//   HEADERS count [from until] -> the same, and `outlines`: the large records, without payloads
//   BODIES record_key...    -> [slot, page, pace] with the first few of these
//
// The times are those of Call, and `databases` is DatabaseMap::Encode. A page has at most `count`
// records of the slots from `from` up to, but without, `until`; a snapshot is only read forwards.
// The next page begins in `slot`, which is 16384 at the end. `pace` is in percent (repair/pacer.h).
//
//   digests := u64*                                  ClusterSnapshot::SlotDigests
//   page := (record_key:bytes record:bytes)*         ascending; without dead and internal keys
//
// A small record without siblings has a constant dot, so its bytes change only with its value. A
// large one keeps its dot, by which the next backup knows it from its outline. `outlines` has the
// form of a page. The last page of HEADERS does not end the snapshot.
//
// Owned by its loop.
#ifndef KINDRED_SNAPSHOT_CLIENT_SNAPSHOTS_H_
#define KINDRED_SNAPSHOT_CLIENT_SNAPSHOTS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "request/request.h"
#include "snapshot/cluster_snapshot.h"
#include "state/cluster_time.h"
#include "state/dot_clock.h"

namespace kindred {

inline constexpr CommandRow kSnapshotRow = {
    .name = "kindred|snapshot", .arity = -3, .kind = RowKind::kKeyspace};

class ClientSnapshots {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    DotClock& clock;
    const ClusterTime& time;
    JobIds& ids;
    SnapshotRounds& rounds;
  };
  explicit ClientSnapshots(const Deps& deps);

  Submitted Submit(const Request& request, const Turn& turn);
  void OnDisconnect(uint64_t connection);
  void OnTick(const Turn& turn);

 private:
  struct Open {
    std::shared_ptr<ClusterSnapshot> snapshot;
    uint64_t time_ms = 0;  // the cluster's, when it began
    uint64_t ends_ms = 0;
    uint64_t renew_ms = 0;
    bool is_busy = true;  // with a command; it stays until that is answered
  };

  void Begin(uint64_t connection, uint64_t request, bool is_partial, const Turn& turn);
  void Next(uint64_t connection, uint64_t request, Args numbers, bool omits_bodies,
            const Turn& turn);
  void Bodies(uint64_t connection, uint64_t request, Args keys, const Turn& turn);
  enum class Read { kNext, kHeaders, kBodies };
  // The connection is busy until the result is called.
  ClusterSnapshot::OnPage AwaitPage(uint64_t connection, uint64_t request, Read read,
                                    const Turn& turn);
  void End(uint64_t connection, const Turn& turn);

  const Deps deps_;
  std::map<uint64_t, Open> open_;  // by connection
};

}  // namespace kindred

#endif  // KINDRED_SNAPSHOT_CLIENT_SNAPSHOTS_H_
