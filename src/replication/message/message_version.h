// The versions of the peer protocol that this release speaks.
//
// Every release links with the release before it, so that a cluster is upgraded node by node. A
// new version therefore only adds: message types, extensions, and internal commands. The
// bytes of what exists never change. A node sends what is new only when all members have that
// version (ClusterView::peer_version).
// A release has one number: 0.2.0 has 29. A node of an earlier release is refused at the handshake.
#ifndef KINDRED_MESSAGE_MESSAGE_VERSION_H_
#define KINDRED_MESSAGE_MESSAGE_VERSION_H_

#include <cstdint>
#include <string_view>

namespace kindred {

inline constexpr uint8_t kMessageVersion = 30;
// From this one on, failures are sent as values: ForwardFailed and ChangeFailed.
inline constexpr uint8_t kTypedFailuresVersion = 30;
inline constexpr uint8_t kSearchVersion = 30;      // message/search_messages.h
inline constexpr uint8_t kReplyLimitVersion = 30;  // Forward::reply_kib_max
inline constexpr uint8_t kScanVnodesVersion = 30;  // ScanAsk::vnodes
inline constexpr uint8_t kFramesVersion = 30;      // message/frame_messages.h
// Changes of the cluster, and the collection of tombstones, go on while members are down.
inline constexpr uint8_t kMajoritiesVersion = 30;
// The oldest release that this one links with, and its version.
inline constexpr std::string_view kOldestLinkedRelease = "0.2.0";
inline constexpr uint8_t kOldestMessageVersion = 29;

}  // namespace kindred

#endif  // KINDRED_MESSAGE_MESSAGE_VERSION_H_
