// The versions of the peer protocol that this release speaks.
//
// Every release links with the release before it, so that a cluster is upgraded node by node. A
// new version therefore only adds: messages at the end of AnyMessage, and internal commands. The
// bytes of what exists never change. A node sends what is new only when all members have that
// version (ClusterView::peer_version).
//
//   22  the oldest that is still spoken
//   23  nodes tell their version when a link is opened; the commands _roster and _expire; CleanAsk
//       and CleanTell
//   24  LinkReport, Relayed, CatchingUp and RemovalVote
//   25  markers in groups (Guarded::Item); StepAsk, StepTell, Writes and Acks; the command
//       _queue
//   26  collections and their pages; their commands, _trim and _reap; ReportAsk and ReportTell
//   27  SnapshotFreeze, SnapshotRead, SnapshotTell and SnapshotKeep;
//       LOCAL_QUORUM in Forward; the primary zone in the topology; longer leases between sites
//   28  ClusterVersion, which is sent to each node that has this version;
//       outlines of groups in Tell and Nack; GroupAsk and GroupTell
//   29  the extensions of Guarded, Forward and Forwarded; HistoryAsk and HistoryTell;
//       lists and streams with detached subtrees
#ifndef KINDRED_MESSAGE_MESSAGE_VERSION_H_
#define KINDRED_MESSAGE_MESSAGE_VERSION_H_

#include <cstdint>

namespace kindred {

inline constexpr uint8_t kMessageVersion = 29;
// At most that of the last release.
inline constexpr uint8_t kOldestMessageVersion = 22;

// From it on groups have markers, and are logged with their parts (replica/stored_group.h).
inline constexpr uint8_t kMarkersVersion = 25;
inline constexpr uint8_t kCollectionsVersion = 26;
inline constexpr uint8_t kSnapshotsVersion = 27;
inline constexpr uint8_t kSitesVersion = 27;
inline constexpr uint8_t kOutlinesVersion = 28;
inline constexpr uint8_t kRetriesVersion = 29;
inline constexpr uint8_t kDetachedVersion = 29;  // tree/detached.h

}  // namespace kindred

#endif  // KINDRED_MESSAGE_MESSAGE_VERSION_H_
