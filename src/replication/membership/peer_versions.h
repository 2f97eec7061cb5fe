// The version of the peer protocol that each member spoke when it was last linked to.
//
// It is stored, so that a node that restarts while a member is down does not fall back to the
// oldest version. A member that is downgraded, or an older node that joins, lowers the cluster's
// version again.
//
// A node may never link to a member, or may have missed its upgrade. So peers tell each other the
// cluster's version, which raises that of each member whose own link does not tell it.
//
//   stored := 1:u8 (node_id:bytes version:u8)*
//
// A plain value.
#ifndef KINDRED_MEMBERSHIP_PEER_VERSIONS_H_
#define KINDRED_MEMBERSHIP_PEER_VERSIONS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "topology/topology.h"

namespace kindred {

class PeerVersions {
 public:
  // The node's link has told it. Whether that is new.
  bool Set(std::string_view node_id, uint8_t version);
  void OnLinkDown(const std::string& node_id);
  // All members speak at least `version`, unless their links tell otherwise. Whether that is new.
  bool Raise(const Topology& topology, uint8_t version);

  // The lowest version of the members, and at most this node's own. A member that was never linked
  // to counts as `oldest`. So does an even older one, which cannot link until it is upgraded.
  // One that was given up does not count.
  uint8_t Lowest(const Topology& topology, std::string_view self_id, uint8_t oldest) const;

  // What the node's latest link has told since this process started; 0 if it has had none.
  uint8_t ToldBy(std::string_view node_id) const;

  // The members' versions only.
  std::string Encode(const Topology& topology) const;
  // Of bytes that do not decode nothing is known: links tell it again.
  static PeerVersions Decode(std::string_view bytes);

 private:
  std::map<std::string, uint8_t, std::less<>> by_node_;
  std::set<std::string, std::less<>> linked_;         // not stored
  std::map<std::string, uint8_t, std::less<>> told_;  // likewise
};

}  // namespace kindred

#endif  // KINDRED_MEMBERSHIP_PEER_VERSIONS_H_
