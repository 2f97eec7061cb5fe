// Makes jobs (request/job.h) of what the clients of one loop, and peers, want of keys,
// and starts each on its path (coordinator/path.h).
//
// Owned by its loop's Node.
#ifndef KINDRED_COORDINATOR_COORDINATOR_H_
#define KINDRED_COORDINATOR_COORDINATOR_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "coordinator/coordinator_deps.h"
#include "coordinator/group_queue.h"
#include "coordinator/path.h"
#include "coordinator/transaction_starter.h"
#include "request/job.h"
#include "request/request.h"
#include "state/room.h"

namespace kindred {

class Coordinator {
 public:
  Coordinator(const CoordinatorDeps& deps, uint32_t loop);

  // See Node::Submit; the command is on keys.
  Submitted Submit(const Request& request, std::string* reply, const Turn& turn);
  // See Node::SubmitCompound.
  Submitted SubmitCompound(const Request& request, const Turn& turn);
  // See Node::MayJoinSegment.
  bool MayJoinSegment(const Request& request, const Turn& turn);
  // Also those whose clients have gone, as they may still write.
  size_t client_requests() const {
    return clients_.size() + abandoned_.size() + deps_.frames.client_requests() +
           deps_.read_frames.client_requests();
  }
  void Abandon(uint64_t id);

  // `relay_to`: the member that is to run it in place of this node, by its NumberOfNode.
  void OnForward(Peer from, LinkId link, const Forward& forward, std::optional<uint64_t> relay_to,
                 const Turn& turn);

  void OnForwardFrame(Peer from, LinkId link, const ForwardFrame& frame, const Turn& turn);
  // When there is room for it under maxmemory.
  void RunForPeer(Job job, const Turn& turn);
  void OnTick(const Turn& turn);
  bool WantsEndTurn() const { return starter_.WantsEndTurn(); }
  void EndTurn(const Turn& turn) { starter_.EndTurn(turn); }

 private:
  Submitted SubmitScript(const Request& request, std::string* reply, const Turn& turn);
  Job NewJob(const Request& request, uint64_t id, Path path, const Turn& turn);
  void RunSplit(Request request, Job::Then then, const Turn& turn);
  void SplitIfRefused(Job* job);
  void RunTransaction(const Request& request, uint64_t id, Job job, const Turn& turn);
  Job::Then ReplyToClient(uint64_t id);
  void Relay(Job job, uint64_t to, const Turn& turn);
  bool WaitsForRoom(const Job& job, const Turn& turn);
  void RunForward(Job job, const Turn& turn);
  bool Serves(Peer peer, const Turn& turn) const;

  const CoordinatorDeps deps_;

  TransactionStarter starter_{deps_};
  GroupQueue::OfLoop queued_{
      [this](std::vector<Job> jobs, const Turn& turn) { starter_.Start(std::move(jobs), turn); }};
  RoomWait room_wait_;
  // A peer's write that waits for room under maxmemory, and those behind it, in their order.
  std::deque<Job> for_room_;
  // Requests whose replies are waited for. A blocking one has a token, which other loops can watch.
  absl::flat_hash_map<uint64_t, std::shared_ptr<bool>> clients_;
  absl::flat_hash_set<uint64_t> abandoned_;         // requests that still run
  absl::flat_hash_map<Peer, uint64_t> leaving_ms_;  // when a member was last seen to be leaving
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_COORDINATOR_H_
