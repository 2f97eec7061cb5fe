#ifndef KINDRED_NETWORK_PEER_TRUST_H_
#define KINDRED_NETWORK_PEER_TRUST_H_

// Which processes of this machine may be peers of a node that has no cluster secret.
//
// A peer can read and change everything. So a node that restricts its clients links only with
// processes of its own Unix user, who can read its files anyway. That holds for dialed links too,
// because anybody can listen on the port of a member that is down. The peer takes no part in the
// check, and may be of any version.
//
// Any thread.

#include <cstdint>
#include <string_view>

namespace kindred {

class Server;

enum class PeerUser : uint8_t {
  kTrusted,  // this node's Unix user, or anybody if the handshake demands a secret
  kOther,
  kUnknown,
};

class PeerTrust {
 public:
  // `server` outlives it. Reads the ACL file.
  PeerTrust(Server& server, bool has_secret);

  // REQUIRES: the peer has sent something on `socket`, and so has accepted it
  PeerUser UserOf(int socket) const;

  // Empty if such a peer is allowed now. Open links ask again, as a password can be set any time.
  std::string_view WhyRefused(PeerUser user) const;

 private:
  bool RestrictsClients() const;

  Server& server_;
  const bool has_secret_;
  // Links are opened before the users of the configuration are in force.
  const bool starts_restricted_;
};

}  // namespace kindred

#endif  // KINDRED_NETWORK_PEER_TRUST_H_
