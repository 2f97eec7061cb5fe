// SCRIPT LOAD, FLUSH and KILL, and what changes the functions, for the whole cluster: all nodes
// that can be reached hear of it before the client is answered. Who could not be reached is told of
// the loaded scripts when it can be again; they are not on disk, as on Redis. The functions are, as
// a part of the roster (node/roster_changes.h).
//
// Owned by its loop's Node.
#ifndef KINDRED_NODE_SCRIPT_LIBRARY_H_
#define KINDRED_NODE_SCRIPT_LIBRARY_H_

#include <cstdint>
#include <string>

#include "node/news_broadcast.h"
#include "node/operation.h"
#include "node/request.h"
#include "node/roster_changes.h"

namespace kindred {

class Shared;

class ScriptLibrary {
 public:
  ScriptLibrary(Shared& shared, uint32_t loop, NewsBroadcast& broadcast, RosterChanges& roster)
      : shared_(shared), loop_(loop), broadcast_(broadcast), roster_(roster) {}

  static bool Has(const CommandRow& row) {
    return row.name.starts_with("script|") || row.name.starts_with("function|");
  }
  // REQUIRES: Has
  Submitted Submit(const Request& request, std::string* reply, const Turn& turn);

  void OnNews(Peer from, LinkId link, const ScriptNews& news, const Turn& turn);
  void OnLinkUp(Peer peer, const Turn& turn);

 private:
  bool Take(const ScriptNews& news, const Turn& turn);

  Shared& shared_;
  const uint32_t loop_;
  NewsBroadcast& broadcast_;
  RosterChanges& roster_;
};

}  // namespace kindred

#endif  // KINDRED_NODE_SCRIPT_LIBRARY_H_
