// Receives the commands that other coordinators forward to this node. It validates them, holds
// writes back while eviction makes room, and hands them to the router to run or to relay.
//
// Owned by its loop's Node.
#ifndef KINDRED_ROUTING_FORWARD_RECEIVER_H_
#define KINDRED_ROUTING_FORWARD_RECEIVER_H_

#include <cstdint>
#include <deque>
#include <optional>

#include "absl/container/flat_hash_map.h"
#include "message/frame_messages.h"
#include "request/job.h"
#include "state/room.h"

namespace kindred {

class CommandTable;
class DotClock;
class Eviction;
class FrameRouter;
class KeyReader;
class PeerTimings;
class ReplySender;
class Router;
class Stripes;
struct Settings;

class ForwardReceiver {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    const CommandTable& commands;
    Stripes& stripes;
    DotClock& clock;
    Eviction& eviction;
    PeerTimings& timings;
    Router& router;
    FrameRouter& frames;
    ReplySender& replies;
    KeyReader& reader;
  };

  explicit ForwardReceiver(const Deps& deps) : deps_(deps) {}

  // `relay_to`: the member that is to run it in place of this node, by its NumberOfNode.
  void OnForward(Peer from, LinkId link, const Forward& forward, std::optional<uint64_t> relay_to,
                 const Turn& turn);

  void OnForwardFrame(Peer from, LinkId link, const ForwardFrame& frame, const Turn& turn);
  // Runs the job as soon as there is room for it under maxmemory.
  void RunForPeer(Job job, const Turn& turn);
  void OnTick(const Turn& turn);

 private:
  void Relay(Job job, uint64_t to, const Turn& turn);
  bool WaitsForRoom(const Job& job, const Turn& turn);
  void RunForward(Job job, const Turn& turn);
  bool Serves(Peer peer, const Turn& turn) const;

  const Deps deps_;
  RoomWait room_wait_;
  // A peer's write that waits for room under maxmemory, and those behind it, in their order.
  std::deque<Job> for_room_;
  absl::flat_hash_map<Peer, uint64_t> leaving_ms_;  // when a member was last seen to be leaving
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_FORWARD_RECEIVER_H_
