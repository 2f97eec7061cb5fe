#ifndef KINDRED_NETWORK_SEEDS_H_
#define KINDRED_NETWORK_SEEDS_H_

// The addresses of the option join, as ways into a cluster: names are looked up, and looked up
// again, as nodes that start bring theirs along and may come back at others; every address is
// dialed; and the log is told, once, each reason why one leads nowhere. Callers
// (cluster/seeker.h) are dialed in the same way, but do not count as listed.
//
// Owned by loop 0.

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster/seeker.h"
#include "config/config.h"

namespace kindred {

class Seeds {
 public:
  struct Settings {
    std::vector<PeerAddress> join;
    std::string own_host;                 // that this node tells others
    std::vector<std::string> listens_at;  // numbers; "0.0.0.0" and "::" are all of this machine's
    int own_port = 0;                     // its peer-port
    size_t nodes_min = 0;    // that the names stand for, however few addresses they have at first
    bool needs_all = false;  // see SeedList
    uint64_t listen_ms = 0;  // see Seeker::Begin
  };
  using Dial = std::function<bool(const std::string& host, uint16_t port)>;

  // `dial` is called for each address until it says yes; from then on that is dialed again and
  // again.
  Seeds(uv_loop_t* loop, Settings settings, Dial dial);
  ~Seeds();
  Seeds(const Seeds&) = delete;
  Seeds& operator=(const Seeds&) = delete;

  void OnTick(uint64_t steady_ms);
  // False if the call is to be ignored: the caller is malformed, one too many, or refuses this
  // node.
  bool OnCalled(const NodeInfo& caller);
  void OnUp(const std::string& host, uint16_t port, Peer peer);
  // `refused`: one of the two does not want the other.
  void OnDown(const std::string& host, uint16_t port, const std::string& why, bool refused);

  // How many nodes the addresses stand for, with this one; 0 before all names were looked up. A
  // name that is unknown stands for one.
  size_t nodes() const;
  SeedList list() const;
  // Every other node has refused this one: to dial again would change nothing.
  bool refused() const;
  // Each address with what is wrong there.
  std::string Report() const;

 private:
  struct Place {
    bool is_dialed = false;
    bool is_listed = false;
    Peer peer = kSelf;           // that has answered last
    std::string trouble;         // empty: it was not dialed to an end yet
    std::set<std::string> told;  // to the log
    bool refused = false;
  };
  using Address = std::pair<std::string, uint16_t>;  // a number, and the port
  struct Name {
    std::string host;
    uint16_t port = 0;
    std::string text = {};                // both, as one writes them
    std::string trouble = {};             // why it is unknown
    std::vector<Address> addresses = {};  // but for this node's own
    bool looked_up = false;
    bool is_caller = false;
  };
  struct Lookup;

  void AddName(const std::string& host, uint16_t port, bool is_caller);
  void LookUp(size_t index);
  void OnFound(size_t index, int error, const addrinfo* found);
  bool IsOwn(const Name& name, const sockaddr* address) const;
  std::string NameOf(const Address& address) const;

  uv_loop_t* const loop_;
  const Settings settings_;
  const Dial dial_;
  std::vector<Name> names_;
  std::map<Address, Place> places_;  // all that were found
  std::set<Lookup*> lookups_;        // owned by libuv, until it calls back
  uint64_t look_up_at_ms_ = 0;
  bool names_self_ = false;
};

}  // namespace kindred

#endif  // KINDRED_NETWORK_SEEDS_H_
