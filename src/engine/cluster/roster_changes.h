// Linearizable changes of the roster (users, passwords, functions and suspensions of expiry).
//
// The latest roster is the value of one key of the own database (request/roster_key.h), and a
// change is a compare-and-set on it. The node edits the roster that it has and proposes the result.
// The key's primary takes it unless the key holds a later roster; then the node takes that one and
// edits again. So a majority of the key's replicas orders all changes, and without a majority they
// are refused. An edit that fails or changes nothing is checked against the key in the same way.
//
// A change is answered when every member that this node is linked to has stored the new roster.
// The others learn of it from heartbeats (cluster/members.h). A change that needs all members
// then gets an error, although it stands.
//
// A node that is alone changes its roster directly.
//
// Owned by its loop's Node. One proposal is in flight at a time, with all changes that waited.
#ifndef KINDRED_CLUSTER_ROSTER_CHANGES_H_
#define KINDRED_CLUSTER_ROSTER_CHANGES_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "cluster/seeker.h"
#include "loop/record_loader.h"
#include "loop/rounds.h"
#include "membership/roster.h"
#include "request/job.h"
#include "request/request.h"
#include "request/roster_key.h"
#include "request/settings.h"
#include "roster/current_roster.h"
#include "routing/router.h"
#include "state/dot_clock.h"
#include "state/stripes.h"
#include "store/store.h"

namespace kindred {

class RosterChanges {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    Store& store;
    Stripes& stripes;
    DotClock& clock;
    CurrentRoster& roster;
    RecordLoader& loader;
    Router& router;
    const Seeker& seeker;
    Rounds& rounds;
  };
  explicit RosterChanges(const Deps& deps);

  // A client's change. The reply comes with the id that is returned, maybe within this turn.
  uint64_t Submit(RosterChange change, const Turn& turn);
  // The same for a request that has its id.
  void Submit(uint64_t id, RosterChange change, const Turn& turn);
  // A change that nobody waits for. It has no deadline, and is tried until a majority takes it.
  void Insist(RosterChange change, const Turn& turn);

  bool idle() const { return waiting_.empty() && proposed_.empty(); }

  void OnTick(const Turn& turn);
  // Finds a roster that reached the key and no node, because its proposer died or lost the answer.
  // Ends the suspensions of expiry whose leases have run out.
  void OnSecond(const Turn& turn);

 private:
  struct Pending {
    uint64_t id = 0;  // 0: nobody waits for it
    RosterChange change;
    std::string reply = {};
    uint64_t ticket = kNoTicket;  // drawn when it loses a round
    bool is_edited = false;       // otherwise the reply is an error
    bool needs_all_members = false;
  };
  using Batch = std::vector<Pending>;

  bool IsOrdered(const ClusterView& view) const;
  static std::string Edit(const Roster& base, Batch& batch);
  void GoOn(const Turn& turn);
  void ChangeHere(const Turn& turn);
  void Propose(const Turn& turn);
  void OnProposed(const std::shared_ptr<Roster>& next, const JobResult& result, const Turn& turn);
  void TryAgain(Batch batch, const Turn& turn);
  void Fail(Batch batch, const JobResult& result, const Turn& turn);
  void TellAndAnswer(Batch batch, const Turn& turn);
  bool IsBehindKey(const Turn& turn);
  bool HasLapsedSuspension(const Turn& turn) const;

  const Deps deps_;
  Batch waiting_;
  Batch proposed_;
  uint64_t proposal_deadline_ms_ = 0;  // 0: none is in flight
  uint64_t rest_until_ms_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_CLUSTER_ROSTER_CHANGES_H_
