// The replica's side of guarded writes. A *frame* is the writes that a primary has sent in one
// message; a lone write is a frame of one. The work goes in passes: each stripe is locked once, and
// its writes reach the log as one batch. Each write is guarded by itself, and is
//
//   - taken: it is named in the frame's ack, which leaves when all of those are durable;
//   - refused for good: the ack says why;
//   - or pending: its record is on the disk. It leaves the frame, and later is a frame by itself.
//
// A write is dropped without an answer if the disk refuses it, its time is too far ahead, or its
// key is changing its slot. Writes of one stripe keep their order (state/streams.h).
//
// Owned by its loop's Node.
#ifndef KINDRED_NODE_FRAME_RECEIVER_H_
#define KINDRED_NODE_FRAME_RECEIVER_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "loop/record_loader.h"
#include "message/frame_messages.h"
#include "message/record_messages.h"
#include "replica/changes.h"
#include "request/rules.h"
#include "request/turn.h"
#include "state/cache_generations.h"
#include "state/cluster_state.h"
#include "state/disk_health.h"
#include "state/dot_clock.h"
#include "state/flush_watermarks.h"
#include "state/info_counters.h"
#include "state/lease_keeper.h"
#include "state/stripes.h"

namespace kindred {

class FrameReceiver {
 public:
  // All of them outlive it.
  struct Deps {
    const Rules& rules;
    Stripes& stripes;
    DotClock& clock;
    const ClusterState& cluster;
    const DiskHealth& disk;
    FlushWatermarks& flushes;
    Holds& holds;
    Changes& changes;
    CacheGenerations& generations;
    LeaseKeeper& lease_keeper;
    InfoCounters& counters;
    RecordLoader& loader;
  };
  // Gets a pending write back when its records are loaded. Its epoch may be over by then.
  using Resubmit = std::function<void(Peer from, LinkId link, Guarded write, const Turn& turn)>;
  FrameReceiver(const Deps& deps, Resubmit resubmit)
      : deps_(deps), resubmit_(std::move(resubmit)) {}

  // Decodes the frame's writes, which live until the next call; none if it is malformed. Records
  // their history, which is valid even if they are rejected.
  std::span<Guarded> Read(const WriteFrame& frame, const Turn& turn);
  // Applies the primary's flush watermarks. Returns the write's vnode; nothing if its keys span
  // several.
  std::optional<uint32_t> Learn(const Guarded& write, const Turn& turn);
  // Adds a write to the frame. It lives until Apply, which moves from it.
  void Add(Guarded* write, uint32_t vnode, const Turn& turn);
  // Guards, stores and answers the frame. REQUIRES: no stripe's lock is held.
  // `is_framed`: false if its only write has come as a Guarded, which gets an Ack or a Nack.
  void Apply(Peer from, LinkId link, bool is_framed, const Turn& turn);

 private:
  struct Entry {
    uint32_t stripe = 0;
    uint32_t index = 0;  // in the frame
    uint32_t vnode = 0;
    Guarded* write = nullptr;
  };

  // REQUIRES, for these: the stripe's lock
  std::optional<HeldRecords> FindOrDefer(Stripe& stripe, Guarded& write);
  void GuardOne(Stripe& stripe, const Entry& entry, const Turn& turn);
  bool FitsBatch(const Guarded& write, const CachedRecord* record) const;
  void CommitBatch(const Turn& turn);

  void Acknowledge(uint64_t id, char state, uint64_t after);
  void Refuse(Nack nack, uint64_t after);
  void Answer(AckFrame ack, uint64_t after, bool is_framed, const Turn& turn) const;

  const Deps deps_;
  const Resubmit resubmit_;

  // Of the frame that is being applied. The vectors keep their memory.
  Peer from_ = kSelf;
  LinkId link_ = 0;
  std::vector<Entry> entries_;
  std::vector<Stripe::Writing> batch_;  // of the stripe that is locked; its records are pinned
  std::vector<const Entry*> taken_;     // one for each of those
  AckFrame ack_;
  uint64_t after_ = 0;           // the highest sequence that it tells of
  std::vector<Guarded> writes_;  // for Read
};

}  // namespace kindred

#endif  // KINDRED_NODE_FRAME_RECEIVER_H_
