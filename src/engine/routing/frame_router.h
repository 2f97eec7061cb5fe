// Takes commands that write one key to their primaries, in one frame for each primary and loop
// iteration. It also runs the frames whose primary this node is, its own and those of peers, in one
// pass at the end of the iteration. A frame has one deadline, and one look at its primary's
// silence.
//
// A command *leaves* its frame when it has to wait for something, or its first attempt fails. It
// then becomes a job of the Router, with the id, the time and the deadline that it had here. The
// other commands do not wait for it.
//
// Owned by its loop.
#ifndef KINDRED_ROUTING_FRAME_ROUTER_H_
#define KINDRED_ROUTING_FRAME_ROUTER_H_

#include "absl/container/btree_map.h"
#include "routing/command_frame.h"
#include "routing/own_copy.h"
#include "routing/router.h"
#include "state/eviction.h"

namespace kindred {

class FrameRouter {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    const CommandTable& commands;
    Stripes& stripes;
    Primaries& primaries;
    DotClock& clock;
    ClusterState& cluster;
    const Eviction& eviction;
    JobIds& ids;
    RecordLoader& loader;
    const OwnCopy& own_copy;
    Router& router;
    ReplySender& replies;
  };
  // Gets a peer's command that leaves its frame before it has run.
  using RunForPeer = std::function<void(Job job, const Turn& turn)>;

  FrameRouter(const Deps& deps, RunForPeer run_for_peer)
      : deps_(deps), run_for_peer_(std::move(run_for_peer)) {}

  // Takes a client's command, which ends as an Outbox::Reply with this id. False: it needs a job.
  bool TryAdd(const Request& request, uint64_t id, const Turn& turn);
  // The same for any write of one key. It is made a job if it needs one.
  void Send(const Request& request, Job::Then then, const Turn& turn);
  // False: one of its commands is not understood, or its time is too far ahead.
  bool OnFrame(Peer from, LinkId link, const ForwardFrame& frame, const Turn& turn);

  // These four pass on to the Router what concerns its jobs.
  void OnForwarded(Forwarded&& answer, const Failure& failure, const Turn& turn);
  void OnHandover(Outbox::Handover&& handover, const Turn& turn);
  void OnLinkDown(Peer peer, const Turn& turn);
  void OnTick(const Turn& turn);

  bool WantsEndTurn() const { return !open_.empty() || !to_run_.empty(); }
  void EndTurn(const Turn& turn);
  // Runs the frames that have arrived, so that what follows them does not overtake them.
  void RunFrames(const Turn& turn);

  size_t size() const { return commands_; }
  size_t client_requests() const { return client_requests_; }

 private:
  struct Place {
    CommandFrame* frame = nullptr;  // null: there is no such command
    size_t index = 0;
  };
  // A command in the pass of RunFrames.
  struct Located {
    uint32_t stripe = 0, index = 0, vnode = 0;
    uint32_t key_size = 0;
    size_t key_offset = 0;  // in keys_
    Place place;
  };

  CommandFrame* FrameFor(const Request& request, const Turn& turn);  // null: it fits none
  CommandFrame& Keep(std::unique_ptr<CommandFrame> frame);
  void Close(std::unique_ptr<CommandFrame> open, const Turn& turn);
  std::string_view KeyOf(const Located& command) const {
    return {keys_.data() + command.key_offset, command.key_size};
  }
  bool TryRun(Stripe& stripe, const Located& command, const Turn& turn);
  Place Find(uint64_t id);
  void ReplyToClient(uint64_t request, JobResult&& result, const Turn& turn);
  // Each of these takes the command out, and the frame ends with its last one.
  void Remove(Place place);
  void End(Place place, JobResult&& result, const Turn& turn);
  Job TakeJob(Place place, const Topology& topology);
  uint64_t HandToRouter(Place place, uint64_t undone = 0);
  void RunAsJob(Place place, uint64_t undone, const Turn& turn);
  void DissolveIf(absl::FunctionRef<bool(const CommandFrame&)> is_due);

  const Deps deps_;
  const RunForPeer run_for_peer_;
  std::vector<std::unique_ptr<CommandFrame>> open_;                  // the newest first
  absl::btree_map<uint64_t, std::unique_ptr<CommandFrame>> frames_;  // the others, by id
  std::vector<CommandFrame*> to_run_;                                // some of those
  size_t commands_ = 0, client_requests_ = 0;

  // These only keep their memory.
  CommandFrame::Views views_;
  std::vector<Located> located_;
  std::string keys_, key_;
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_FRAME_ROUTER_H_
