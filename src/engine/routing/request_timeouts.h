// A client's request times out when its replicas are silent, and not because they are busy. As long
// as enough of them are heard from, its deadline is renewed, up to a ceiling. The deadline still
// ends one attempt, whose messages may be lost.
//
// Owned by its loop.
#ifndef KINDRED_ROUTING_REQUEST_TIMEOUTS_H_
#define KINDRED_ROUTING_REQUEST_TIMEOUTS_H_

#include <cstdint>

#include "request/job.h"
#include "request/settings.h"
#include "request/time_limit.h"
#include "state/cluster_state.h"
#include "state/disk_health.h"
#include "state/timeout_extension.h"

namespace kindred {

class RequestTimeouts {
 public:
  // All of them outlive it.
  RequestTimeouts(const Settings& settings, const ClusterState& cluster,
                  const TimeoutExtension& timeout_extension, const DiskHealth& disk)
      : settings_(settings),
        cluster_(cluster),
        timeout_extension_(timeout_extension),
        disk_(disk) {}

  // What waits for a disk that has failed would wait in vain.
  uint64_t CeilingMs(uint64_t deadline_ms, const Turn& turn) const {
    const bool renews = !Sabotaged(settings_.rules.time_silence) && !disk_.failed();
    return deadline_ms + (renews ? (settings_.request_timeouts_max - 1) * turn.timeout_ms : 0);
  }
  bool IsOver(uint64_t deadline_ms, const Turn& turn) const {
    return deadline_ms <= turn.now_ms - timeout_extension_.MoreMs(turn.now_ms);
  }
  bool IsBelowCeiling(const Job& job, const Turn& turn) const;
  // For one more attempt.
  bool HasTime(const Job& job, const Turn& turn) const {
    return turn.now_ms + settings_.hedge_ms_max < job.deadline_ms || IsBelowCeiling(job, turn);
  }
  // Whether the job is to go on beyond its first deadline.
  bool MayGoOn(const Job& job, bool writes, const Turn& turn) const;
  // If so it gets a new deadline, a longer one each time.
  bool Renew(Job& job, bool writes, const Turn& turn) const;
  // A renewed job has lost its replicas, or reached the ceiling.
  bool IsToEnd(const Job& job, bool writes, const Turn& turn) const {
    return job.first_deadline_ms != 0 && !MayGoOn(job, writes, turn);
  }

 private:
  bool IsHeard(Peer peer, const Turn& turn) const;

  const Settings& settings_;
  const ClusterState& cluster_;
  const TimeoutExtension& timeout_extension_;
  const DiskHealth& disk_;
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_REQUEST_TIMEOUTS_H_
