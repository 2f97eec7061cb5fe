// Streams ranges of records from other replicas, a frame at a time. It is the bulk path of
// anti-entropy (repair/anti_entropy.h), whose comparison afterwards finds anything that the stream
// has skipped.
//
//     this node                            the source            a witness
//       |--- RangeRead from, until ---------->|                     |
//       |<-- RangeFrame records, as_of -------|                     |
//       |--- RangeRead, wants hashes ------------------------------>|   only if some records
//       |<-- RangeFrame hashes -------------------------------------|   may be undecided
//       | reads its own records of the range, and merges the frame in one batch
//
// A frame obeys the rules of any other copy:
//
//   1. Only decided versions are copied. Nodes forget in a restart which those are. Then a record
//      is taken if a majority shows it.
//   2. A frame that was read before this node's fence is refused, and so is what a flush has ended.
//   3. It is merged with what this node has, and is void in another epoch.
//
// A stream has one frame in flight, and several streams run at once: as many as arrive without
// queueing on the link. A stream ends at a frame that brings little news, and at any trouble.
//
// Owned by loop 0's Healer.
#ifndef KINDRED_MAINTENANCE_RANGE_STREAM_H_
#define KINDRED_MAINTENANCE_RANGE_STREAM_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "loop/waits.h"
#include "message/range_messages.h"
#include "repair/pacer.h"
#include "request/settings.h"
#include "state/cluster_state.h"
#include "state/disk_health.h"
#include "state/dot_clock.h"
#include "state/info_counters.h"
#include "state/lease_keeper.h"
#include "state/stripes.h"
#include "state/timeout_extension.h"
#include "store/store.h"

namespace kindred {

class RangeStream {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    Store& store;
    Stripes& stripes;
    DotClock& clock;
    ClusterState& cluster;
    const DiskHealth& disk;
    const TimeoutExtension& timeout_extension;
    Pacer& pacer;
    LeaseKeeper& lease_keeper;
    InfoCounters& counters;
    Waits& waits;
  };
  struct Range {
    Peer source = kSelf;
    uint32_t vnode = 0;
    std::string from, until;
  };
  // It has got as far as `next`, and has changed so many keys of a vnode that this node counts for.
  using OnEnded =
      std::function<void(uint64_t id, const std::string& next, uint64_t healed, const Turn& turn)>;

  RangeStream(const Deps& deps, OnEnded on_ended);

  // It begins with the next call that has a turn.
  void Add(uint64_t id, Range range);
  // Ends all streams, without reporting their end.
  void Clear();
  // Some stream runs, or has a moment ago.
  bool IsActive(uint64_t now_ms) const { return !streams_.empty() || now_ms < active_until_ms_; }

  // What is taken over key by key counts for `move-rate-bytes`, too.
  void Charge(size_t bytes, uint64_t now_ms) { AddCost(CostUs(1, bytes, Pacer::kFull), now_ms); }
  bool MayGoOn(uint64_t now_ms) const {
    return now_ms * 1000 >= charged_until_us_ && !deps_.stripes.index_backlog().holds_background;
  }

  void AskForFrames(const Turn& turn);
  void OnFrame(Peer from, RangeFrame&& frame, const Turn& turn);
  void OnLinkDown(Peer peer);
  void OnTick(const Turn& turn);

 private:
  enum class Awaits : uint8_t { kTurn, kFrame, kWitnesses, kDisk };
  struct Stream {
    Range range;  // what is left of it
    uint64_t healed = 0;
    Awaits awaits = Awaits::kTurn;
    // Of the frame in flight.
    RangeRead read;
    std::set<Peer> asked;  // and yet to answer
    uint64_t asked_ms = 0;
    uint64_t deadline_ms = 0;
    uint64_t charged_us = 0;
    RangeFrame frame;
    size_t sent = 0;        // of its items, before any were left out
    uint64_t sequence = 0;  // as of which this node's own records are read
  };
  // Records that are in the cache only until they are durable.
  struct Uncommitted {
    uint64_t sequence = 0;
    uint32_t vnode = 0;
    std::vector<std::string> keys;
  };
  using Streams = std::map<uint64_t, Stream>;

  void AskSource(Stream& stream, const Turn& turn);
  void Ask(Stream& stream, const std::set<Peer>& peers, const RangeRead& read, const Turn& turn);
  void OnRecords(Streams::iterator stream, RangeFrame&& frame, const Turn& turn);
  void ReadOwn(Streams::iterator stream, const Turn& turn);
  void OnOwn(Streams::iterator stream, const Page& own, const Turn& turn);
  // Returns how many records have changed.
  size_t MergeFrame(Stream& stream, const Page& own, const Turn& turn);
  void NoteCaughtUp(uint32_t vnode, size_t bytes, uint64_t now_ms);
  void Uncache();
  void End(Streams::iterator stream, const Turn& turn);
  Streams::iterator FindRead(uint64_t id);

  void FitWindow(const Stream& stream, const Turn& turn);
  uint64_t CostUs(size_t entries, size_t bytes, uint32_t pace) const;
  void AddCost(uint64_t us, uint64_t now_ms);

  const Deps deps_;
  const OnEnded on_ended_;
  Streams streams_;  // by their owner's ids
  uint64_t last_read_ = 0;
  size_t window_ = 1;              // frames in flight
  uint64_t charged_until_us_ = 0;  // what has been taken over takes so long at the allowed rate
  uint64_t frame_cost_us_ = 0;     // of the last one
  uint64_t active_until_ms_ = 0;
  std::deque<Uncommitted> uncommitted_;
  std::set<uint32_t> caught_up_;  // vnodes that have brought news, since streams were last at rest
};

}  // namespace kindred

#endif  // KINDRED_MAINTENANCE_RANGE_STREAM_H_
