// How far a member has recovered from a restart or an isolation (maintenance/return_tracker.h). It
// tells that in its heartbeats. A plain value; the default is that of a healthy member.
#ifndef KINDRED_MESSAGE_SYNC_STATE_H_
#define KINDRED_MESSAGE_SYNC_STATE_H_

#include <cstdint>

namespace kindred {

// The version of the peer protocol that has `torn`, here and in a LinkHistory.
inline constexpr uint8_t kTornVersion = 32;

struct SyncState {
  bool is_catching_up = false;  // it may lack writes; the next five say more
  bool has_restarted = false;   // it has not caught up since its start
  bool is_isolated = false;     // it is still missing writes
  bool is_repairing = false;    // its repair pass has not ended, so its totals may be wrong
  bool yields = false;          // it is no primary while a replica is ahead of it
  bool is_backlogged = false;   // its indexer is slow, so others leave the repair to it
  bool awaits_clients = false;  // they may not have connected to it again
  // 1: its log is torn (quorum/replica_set.h). It is a number, as it shares its byte with a flag.
  uint32_t torn = 0;

  // The survivor of an outage is ahead of the nodes that return to it.
  bool IsAheadOf(const SyncState& other) const {
    return other.is_catching_up && (!is_catching_up || (other.has_restarted && !has_restarted));
  }
  bool operator==(const SyncState&) const = default;
};

}  // namespace kindred

#endif  // KINDRED_MESSAGE_SYNC_STATE_H_
