// The versions of the peer protocol that this release speaks.
//
// Every release links with the release before it, so that a cluster is upgraded node by node. A
// new version therefore only adds: message types, extensions, and internal commands. The
// bytes of what exists never change. A node sends what is new only when all members have that
// version (ClusterView::peer_version).
//
// A release has one number: 0.4.0 has 31, and 0.5.0 has 32. The handshake refuses a node of an
// earlier release. It refuses one of 0.4.0 unless the cluster has that release's data format
// (ClusterState::WhyTooOld).
//
// A node of 0.4.0 assumes version 30 while it has not learned that of some member. In a finalized
// cluster that happens just after its founding, and if a member was given up before the upgrade to
// 0.4.0. The first ClusterVersion from this release ends it, but not for work that has begun. So
// this release never sends the forms of version 30, but answers those that 0.4.0 can send.
#ifndef KINDRED_MESSAGE_MESSAGE_VERSION_H_
#define KINDRED_MESSAGE_MESSAGE_VERSION_H_

#include <cstdint>
#include <string_view>

namespace kindred {

inline constexpr uint8_t kMessageVersion = 32;
inline constexpr uint8_t kOldestMessageVersion = 31;

// Ends the refusal of anything older. The logs of both nodes show it.
inline constexpr std::string_view kHowToUpgrade =
    "a rolling upgrade starts from a finalized 0.4.0, so put the former release back, bring all "
    "nodes to 0.4.0 and run `kindred finalize`; or stop all nodes, and start them with the new "
    "release";

}  // namespace kindred

#endif  // KINDRED_MESSAGE_MESSAGE_VERSION_H_
