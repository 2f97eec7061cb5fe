// Broadcasts SCRIPT LOAD, FLUSH and KILL, and changes of functions. All reachable nodes have
// applied the command before the client is answered. An unreachable node is sent the loaded scripts
// when it returns. As in Redis, scripts are not persisted. Functions are, in the roster
// (cluster/roster_changes.h).
//
// Owned by its loop's Node.
#ifndef KINDRED_CLUSTER_SCRIPT_LIBRARY_H_
#define KINDRED_CLUSTER_SCRIPT_LIBRARY_H_

#include <cstdint>
#include <string>

#include "cluster/roster_changes.h"
#include "loop/rounds.h"
#include "message/broadcast_messages.h"
#include "request/operation.h"
#include "request/request.h"
#include "roster/current_roster.h"
#include "script/scripts.h"
#include "script/slow_scripts.h"
#include "state/dot_clock.h"
#include "store/store.h"

namespace kindred {

class ScriptLibrary {
 public:
  // All of them outlive it.
  struct Deps {
    Store& store;
    DotClock& clock;
    CurrentRoster& roster;
    Scripts& scripts;
    SlowScripts& slow_scripts;
    Rounds& rounds;
    RosterChanges& roster_changes;
  };
  explicit ScriptLibrary(const Deps& deps) : deps_(deps) {}

  static bool Has(const CommandRow& row) {
    return row.name.starts_with("script|") || row.name.starts_with("function|");
  }
  // REQUIRES: Has
  Submitted Submit(const Request& request, std::string* reply, const Turn& turn);

  void OnNews(Peer from, LinkId link, const ScriptNews& news, const Turn& turn);
  void OnLinkUp(Peer peer, const Turn& turn);

 private:
  bool Take(const ScriptNews& news, const Turn& turn);

  const Deps deps_;
};

}  // namespace kindred

#endif  // KINDRED_CLUSTER_SCRIPT_LIBRARY_H_
