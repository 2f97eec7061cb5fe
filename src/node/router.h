// Takes jobs to the primary of their keys, here or at another node, and brings back what came of
// them.
//
// A primary that is gone. When the node that was sent a write falls silent, the next live replica
// gets it as well: at once if the link breaks, else after 200 ms. At most one of the two runs it,
// and nobody remembers requests for that. `Once` carries a time from before the write was sent;
// whoever hears it names only later dots. Of two guarded writes of a key the later one was computed
// from a record that has the earlier one's dot, so a look at the base tells whether the other may
// have run it (BaseRecords::MayRun). If there is nothing to change, the second one writes the key
// as it is, for the first one to find. All this rests on contexts: no entry of one may be dropped
// that is younger than the longest deadline.
//
// Owned by its loop's Coordinator.
#ifndef KINDRED_NODE_ROUTER_H_
#define KINDRED_NODE_ROUTER_H_

#include <cstdint>
#include <memory>

#include "absl/container/btree_map.h"
#include "node/job.h"
#include "node/returned_jobs.h"
#include "node/waits.h"

namespace kindred {

class Node;
class Shared;

class Router {
 public:
  struct How {
    // If not, any number of nodes may run it, and it ends as kNotHere when its link breaks.
    bool writes = true;
    bool confirm = false;       // see Operation
    bool when_durable = false;  // it ends only then, as others are told of it at once
  };

  Router(Node& node, JobIds& ids, Waits& waits);
  ~Router();

  // REQUIRES: its keys are of one vnode.
  void Send(Job&& job, How how, const Turn& turn);
  // A peer takes this node for the primary, and hears whatever that says.
  void RunForPeer(Job&& job, const Forward& forward, const Turn& turn);

  void OnForwarded(Forwarded forwarded, const Turn& turn);
  void OnHandover(Outbox::Handover handover, const Turn& turn);
  void OnLinkDown(Peer peer, const Turn& turn);
  void OnTick(const Turn& turn);

  size_t size() const { return routed_.size(); }

 private:
  struct Routed;

  Routed& Add(Job&& job, How how);
  Routed* Find(uint64_t id);  // one that ends may take others with it
  void Route(Routed& routed, const Turn& turn);
  void RunHere(Routed& routed, const Turn& turn);
  void SendTo(Peer peer, Routed& routed, const Turn& turn);
  bool HasFallenSilent(const Routed& routed, const Turn& turn);
  void SendToNext(Routed& routed, const Turn& turn);
  void OnRan(Routed& routed, JobResult&& result, const Turn& turn);
  void SendReturned(const Turn& turn);
  void RefuseReturnedBefore(const Routed& done, const Turn& turn);
  void Refuse(Routed& routed, const Turn& turn);
  void GiveUp(Routed& routed, const Turn& turn);  // its time is over, or who had it is gone
  void End(Routed& routed, JobResult&& result, const Turn& turn);

  Node& node_;
  Shared& shared_;
  JobIds& ids_;
  Waits& waits_;
  // By id: the order can be seen from outside.
  absl::btree_map<uint64_t, std::unique_ptr<Routed>> routed_;
  ReturnedJobs returned_;
};

}  // namespace kindred

#endif  // KINDRED_NODE_ROUTER_H_
