// The rollback check at the end of a handshake: whether two nodes may be linked, given the
// histories of their disks. The peer has proven by then that it knows the cluster's secret.
//
// Called by every loop.
#ifndef KINDRED_MESSAGE_LINK_VETTER_H_
#define KINDRED_MESSAGE_LINK_VETTER_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "message/disaster_messages.h"

namespace kindred {

class LinkVetter {
 public:
  // Asked first, before any proof: why a node with this version of the peer protocol is refused.
  // Empty: it is not.
  virtual std::string AdmitVersion(uint8_t version) const = 0;
  virtual LinkHistory Tell(std::string_view node_id) = 0;
  // Why the link is refused, in one sentence; empty: it is not.
  virtual std::string Admit(std::string_view node_id, const LinkHistory& theirs) = 0;
  // Whatever its history: the node gets no link, and those that it has are to end.
  virtual bool Refuses(std::string_view node_id) const = 0;

 protected:
  ~LinkVetter() = default;
};

}  // namespace kindred

#endif  // KINDRED_MESSAGE_LINK_VETTER_H_
