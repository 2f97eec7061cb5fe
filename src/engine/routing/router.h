// Routes jobs to the primary of their keys, local or remote, and returns their results.
// Most writes of one key need no job, unless their first attempt fails (routing/frame_router.h).
//
// Failover. When the node that was sent a write falls silent, the next live replica gets it: at
// once if the link breaks, else after 200 ms. So does a write of unknown outcome. Completion
// records keep it from being applied twice (docs/internals/retries.md).
//
// Every guarded write carries `Once`, a timestamp from before it was sent. A node that receives it
// issues only later dots, so the base shows whether another node may have run the write
// (BaseRecords::MayRun). Unguarded writes, and all writes in a cluster that keeps single copies,
// are sent to one node only.
//
// A primary behind a broken link is sent the command through a relay, whose router passes it on
// once, and the answer back (membership/broken_links.h).
//
// Retries. A command that is known not to have been done is sent again until its deadline: when the
// node was not the one to run it, and when it had no quorum though this node reaches one. Jobs have
// no order among each other; a connection has only one on its way for each slot
// (pipeline/scheduler.h).
//
// Owned by its loop.
#ifndef KINDRED_ROUTING_ROUTER_H_
#define KINDRED_ROUTING_ROUTER_H_

#include <cstdint>
#include <memory>
#include <utility>

#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "loop/job_ids.h"
#include "loop/peer_timings.h"
#include "loop/record_loader.h"
#include "loop/waits.h"
#include "primary/primaries.h"
#include "request/job.h"
#include "request/settings.h"
#include "routing/job_table.h"
#include "routing/request_timeouts.h"
#include "routing/route.h"
#include "routing/site_barrier.h"
#include "state/cluster_state.h"
#include "state/dot_clock.h"
#include "state/info_counters.h"
#include "state/stripes.h"
#include "state/timeout_extension.h"
#include "store/store.h"

namespace kindred {

class KeyReader;
class OwnCopy;
class Participant;

class Router {
 public:
  using How = RouteOptions;

  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    Store& store;
    Stripes& stripes;
    Primaries& primaries;
    DotClock& clock;
    ClusterState& cluster;
    const TimeoutExtension& timeout_extension;
    const DiskHealth& disk;
    InfoCounters& counters;
    JobIds& ids;
    Waits& waits;
    Rounds& rounds;
    RecordLoader& loader;
    PeerTimings& timings;
    OwnCopy& own_copy;
    KeyReader& reader;  // is constructed later
  };
  explicit Router(const Deps& deps);
  ~Router();

  // REQUIRES: its keys are of one vnode, or it is a part (request/part.h).
  void Send(Job&& job, How how, const Turn& turn);
  // The same for commands of this node's own, which have a request timeout.
  void SendOwn(std::shared_ptr<const Commands> commands, How how, Job::Then then, const Turn& turn);
  // Runs a forwarded job at this node's primary, and returns any result to the peer.
  void RunForPeer(Job&& job, const Turn& turn);

  // The same for a peer that cannot reach the primary `to`. REQUIRES: that is another node.
  void RelayForPeer(Job&& job, Peer to, const Turn& turn);

  // --- for commands in frames (routing/frame_router.h)
  // Where Send would send a write of one key, if that is guarded, and needs no relay or failover.
  std::optional<Peer> DirectPrimaryOf(const Request& request, uint32_t vnode,
                                      const Turn& turn) const;
  // Takes over a write that has gone to its primary, as if it had sent it.
  void Adopt(Job&& job, uint64_t id, Peer primary, uint64_t sent_ms);
  // Gives such a write to this node's primary, which has not done it.
  void RunAdopted(uint64_t id, const Turn& turn) { RunHere(routes_.At(id), turn); }
  bool HasFallenSilent(Peer target, uint64_t sent_ms, bool may_retry, const Turn& turn);

  void OnForwarded(Forwarded&& forwarded, const Failure& failure, const Turn& turn);
  void OnHandover(Outbox::Handover handover, const Turn& turn);
  void OnLinkDown(Peer peer, const Turn& turn);
  void OnTick(const Turn& turn);

  // Where a command goes. A node that has left the cluster sends it to the vnode's new replicas.
  Peer PrimaryOf(uint32_t vnode, const ClusterView& view) const;

  // Jobs pass it before they end, except the parts of a transaction, which show only later.
  Rounds& rounds() const { return deps_.rounds; }

  RequestTimeouts& timeouts() { return timeouts_; }

  size_t size() const { return routes_.size(); }

 private:
  Route& AddForPeer(Job&& job);
  void Dispatch(Route& route, const Turn& turn);
  bool IsGuarded(const Route& route, const ClusterView& view) const;
  bool RecordsCompletions(const ClusterView& view) const;
  void NameOnce(Route& route, Peer primary, const Turn& turn);
  void RunHere(Route& route, const Turn& turn);
  void SendTo(Peer peer, Route& route, const Turn& turn);
  void OnRan(Route& route, JobResult&& result, const Turn& turn);
  bool MayFindQuorum(const Route& route, const JobResult& result, const Turn& turn) const;
  void Retry(Route& route, uint64_t outdated_epoch, const Turn& turn);
  void SendReturned(const Turn& turn);
  void Refuse(Route& route, const Turn& turn);
  void GiveUp(Route& route, const Turn& turn);  // on a timeout, or the loss of its primary
  void End(Route& route, JobResult&& result, const Turn& turn);
  void EndWhenShown(Job&& job, JobResult&& result, const Turn& turn);

  // --- when no answer comes (router_failover.cc)
  Peer NextPrimary(uint32_t vnode, Peer has_it, const Turn& turn) const;
  bool IsSilent(Peer peer, const Turn& turn) const;
  bool HasFallenSilent(const Route& route, const Turn& turn);
  void OnSilence(Route& route, const Turn& turn);
  void OnDeadline(Route& route, const Turn& turn);
  void OnLost(Route& route, const Turn& turn);
  void NoteUnknown(Route& route);
  void SendReadToNext(Route& route, const Turn& turn);

  const Deps deps_;
  RequestTimeouts timeouts_;
  JobTable<Route> routes_;
  absl::btree_set<uint64_t> returned_;  // ids of those that are to be sent again
  const std::unique_ptr<Participant> participant_;
  absl::flat_hash_map<Peer, uint64_t> silent_ms_;  // when each peer was found silent
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_ROUTER_H_
