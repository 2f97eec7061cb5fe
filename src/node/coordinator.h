// Makes jobs (node/job.h) of what the clients of one loop, peers, and the node itself want of keys,
// and gives each to who runs it:
//
//   what needs no other node and no disk    OwnCopy
//   a read of one key                       KeyReader
//   a write of one key, or of one slot      Router, to the primary
//   several keys, each for itself           SplitRun, with the three above
//   MULTI, scripts, several slots as one    GroupRun
//   a script behind another on its key      PipelinedScripts
//
// Owned by its loop's Node.
#ifndef KINDRED_NODE_COORDINATOR_H_
#define KINDRED_NODE_COORDINATOR_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "node/job.h"
#include "node/key_reader.h"
#include "node/own_copy.h"
#include "node/pipelined_scripts.h"
#include "node/request.h"
#include "node/room.h"
#include "node/router.h"
#include "node/waits.h"

namespace kindred {

class Coordinator {
 public:
  explicit Coordinator(Node& node);

  // See Node::Submit; the command is on keys.
  Submitted Submit(const Request& request, std::string* reply, const Turn& turn);
  // See Node::SubmitGroup.
  Submitted SubmitGroup(const GroupRequest& request, const Turn& turn);
  void Abandon(uint64_t id) { clients_.erase(id); }

  void OnForward(Peer from, LinkId link, const Forward& forward, const Turn& turn);

  // Has the primary of their keys run commands of this node's own.
  void SendOwn(std::shared_ptr<const Commands> commands, Router::How how, Job::Then then,
               const Turn& turn);

  // Has the key's primary delete it, or only if it expires. Node::OnEvicted hears what has come of
  // it, maybe at once.
  void Evict(const std::string& record_key, bool only_volatile, const Turn& turn);

  // Finds out what becomes of a transaction, and drops it if nobody has decided. Node::OnVerdict
  // hears of it, maybe at once.
  void Decide(const std::string& decision, const Turn& turn);

  // Has all nodes agree on the successor of their topology. Node::OnAgreed hears which one stands,
  // maybe at once. The empty topology only asks, and Node::OnToldAgreed hears of it.
  void AgreeOn(const Topology& next, const Turn& turn);

  void OnLinkDown(Peer peer, const Turn& turn);
  void OnTick(const Turn& turn);

  // For the answers to what they have asked.
  Router& router() { return router_; }
  KeyReader& reader() { return reader_; }
  Waits& waits() { return waits_; }

  // Jobs that wait for replicas, or for a primary.
  size_t pending() const { return router_.size() + reader_.size(); }

 private:
  Submitted SubmitScript(const Request& request, std::string* reply, const Turn& turn);
  Job::Then ReplyToClient(uint64_t id);
  bool WaitsForRoom(const Job& job, const Turn& turn);
  void RunForward(Job job, const Forward& forward, const Turn& turn);
  bool HasJustLeft(Peer peer, const Turn& turn) const;

  Node& node_;
  Shared& shared_;
  JobIds ids_;
  Waits waits_;
  OwnCopy own_copy_;
  Router router_;
  KeyReader reader_;
  PipelinedScripts pipelined_;
  RoomWait room_wait_;
  // A peer's write that waits for room under maxmemory, and those behind it, in their order.
  std::deque<std::pair<Job, Forward>> for_room_;
  absl::flat_hash_set<uint64_t> clients_;           // requests whose replies are waited for
  absl::flat_hash_set<std::string> deciding_;       // decisions that have been asked for
  absl::flat_hash_map<Peer, uint64_t> leaving_ms_;  // when a member was last seen to be leaving
};

}  // namespace kindred

#endif  // KINDRED_NODE_COORDINATOR_H_
