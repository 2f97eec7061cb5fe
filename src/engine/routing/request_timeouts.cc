#include "routing/request_timeouts.h"

#include <algorithm>

namespace kindred {

// Background work has no connection. It is repeated by whoever wants it.
bool RequestTimeouts::IsBelowCeiling(const Job& job, const Turn& turn) const {
  const uint64_t first_ms = job.first_deadline_ms != 0 ? job.first_deadline_ms : job.deadline_ms;
  return job.connection != 0 && !IsOver(CeilingMs(first_ms, turn), turn);
}

// Less than a whole timeout, so that a node that fell silent just after the request had begun does
// not get it a second one.
bool RequestTimeouts::IsHeard(Peer peer, const Turn& turn) const {
  const Peer hop = turn.view->FirstHopTo(peer);
  const uint64_t silence_ms = turn.timeout_ms * 3 / 4 + turn.view->round_trip_ms(hop);
  return turn.view->link_up(hop) && !turn.view->stands_aside(peer) &&
         !IsOver(cluster_.HeardMs(hop) + silence_ms, turn);
}

bool RequestTimeouts::MayGoOn(const Job& job, bool writes, const Turn& turn) const {
  if (!IsBelowCeiling(job, turn)) return false;
  const ClusterView& view = *turn.view;
  const ReplicaSet* const site = writes ? job.SiteToWrite(view) : job.SiteToRead(view);
  const ReplicaSet& replicas = site != nullptr ? *site : view.ReplicasOf(job.commands->vnode);
  PeerList heard;
  for (Peer peer : replicas) {
    if (peer == kSelf || (IsHeard(peer, turn) && !(writes && view.refuses_writes(peer))))
      heard.push_back(peer);
  }
  const Level& level = writes ? job.consistency.write : job.consistency.read;
  return replicas.Suffice(heard, std::max(level.Of(replicas.n()), replicas.Majority()));
}

bool RequestTimeouts::Renew(Job& job, bool writes, const Turn& turn) const {
  if (!MayGoOn(job, writes, turn)) return false;
  if (job.first_deadline_ms == 0) job.first_deadline_ms = job.deadline_ms;
  const uint64_t late_ms = turn.now_ms - std::min(turn.now_ms, job.first_deadline_ms);
  ExtendDeadline(&job.deadline_ms, turn, {.late_ms = late_ms});
  return true;
}

}  // namespace kindred
