// The versions of the peer protocol that this release speaks.
//
// Every release links with the release before it, so that a cluster is upgraded node by node. A
// new version therefore only adds: messages at the end of AnyMessage, and internal commands. The
// bytes of what exists never change. A node sends what is new only when all members have that
// version (ClusterView::peer_version).
//
// A release has one number. Those between are taken for the one before.
//
//   22  the oldest that is still spoken
//   27  nodes tell their version when a link is opened; all messages from CleanAsk to SnapshotKeep;
//       the commands _roster, _expire, _queue, _trim and _reap; markers in groups; collections and
//       their pages; LOCAL_QUORUM in Forward; the primary zone; longer leases between sites
//   29  ClusterVersion, which is sent to each node that has this version; outlines of groups in
//       Tell and Nack; GroupAsk and GroupTell; HistoryAsk and HistoryTell; RangeRead and
//       RangeFrame; the extensions of Ask, Tell, Guarded, Forward, Forwarded, SnapshotRead,
//       SnapshotTell, DigestTell, SettleTell, Settle and JoinAsk; lists and streams with detached
//       subtrees; histories in the handshake, and all messages from MarkNews to GiveUpTell; the
//       origin of a move; the values of format 5 (store/keys.h), and their commands
#ifndef KINDRED_MESSAGE_MESSAGE_VERSION_H_
#define KINDRED_MESSAGE_MESSAGE_VERSION_H_

#include <cstdint>

namespace kindred {

inline constexpr uint8_t kProtocol22 = 22;
inline constexpr uint8_t kProtocol27 = 27;
inline constexpr uint8_t kProtocol29 = 29;

inline constexpr uint8_t kMessageVersion = kProtocol29;
// At most that of the last release.
inline constexpr uint8_t kOldestMessageVersion = kProtocol22;

}  // namespace kindred

#endif  // KINDRED_MESSAGE_MESSAGE_VERSION_H_
