// Gathers the guarded writes of one loop iteration into one frame for each lane. A write is encoded
// once, and each replica is sent those of its vnodes. A frame is entered into the history and into
// Changes once, and looks for lease holders once for each of its replica sets.
//
// A large write is a frame by itself. It travels as a Guarded, which shares its value's memory, and
// which small writes may pass on the link (message/pieces.h).
//
// Owned by its loop. It takes no stripe's lock.
#ifndef KINDRED_PROPOSER_FRAME_SENDER_H_
#define KINDRED_PROPOSER_FRAME_SENDER_H_

#include <span>
#include <vector>

#include "absl/functional/function_ref.h"
#include "message/frame_messages.h"
#include "proposer/primary_deps.h"
#include "request/turn.h"

namespace kindred {

class FrameSender {
 public:
  struct Write {
    const Guarded& message;           // with whole values
    std::span<const Change> patches;  // if there are any, they are sent in the place of those
    const ReplicaSet& replicas;
    uint32_t vnode;
    uint32_t slot;  // see SentFrame::Write, as for the next two
    const void *pending, *record;
    absl::FunctionRef<bool(size_t key)> is_in_step;  // validated: acks need not look it up
    bool joins_part = false;                         // it is counted in a PartTally
  };

  FrameSender(const PrimaryDeps& deps, uint32_t loop);

  // REQUIRES: the lock of its stripe
  Changes::Place Add(const Write& write, const Turn& turn);
  // Sends one write of a frame as its own message.
  void SendAlone(Peer to, const Changes::Place& place, Guarded write, const Turn& turn) const;
  bool WantsFlush() const { return wants_flush_; }
  void Flush(const Turn& turn);

  // For a caller to fill in and Add. It has one item, and keeps its memory.
  Guarded& scratch() { return scratch_; }

 private:
  struct OpenFrame {
    std::shared_ptr<SentFrame> sent;  // null: there is none
    uint64_t view_version = 0;
    std::string entries, history;
    std::vector<std::pair<size_t, size_t>> ends;  // of each write, in those two
    std::vector<std::pair<Peer, Standing>> receivers;
  };

  static WriteQuorum QuorumOf(const ReplicaSet& replicas, const ClusterView& view);
  const WriteQuorum& QuorumIn(OpenFrame& frame, const ReplicaSet& replicas, const Turn& turn) const;
  Changes::Place Enter(const std::shared_ptr<SentFrame>& frame, const WriteQuorum& quorum,
                       const Write& write) const;
  Changes::Place AddAlone(const Write& write, const Turn& turn);
  void Begin(const std::shared_ptr<SentFrame>& frame, const Turn& turn);
  void Send(OpenFrame& frame, const Turn& turn);
  static WriteFrame PartFor(Peer peer, const OpenFrame& frame);

  const PrimaryDeps& deps_;
  uint64_t next_id_;
  std::vector<OpenFrame> open_;  // by lane
  bool wants_flush_ = false;
  Guarded scratch_;
};

}  // namespace kindred

#endif  // KINDRED_PROPOSER_FRAME_SENDER_H_
