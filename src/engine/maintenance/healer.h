// Runs anti-entropy at this node (repair/anti_entropy.h): computes the digests of its vnodes,
// answers its peers' comparisons, and repairs keys whose replicas differ. Computing a digest also
// yields the keys' average expiry time, which older stores lack.
//
// Each loop's Node has one, which answers peers. That of loop 0 also starts comparisons: when a
// peer becomes reachable or counts again, every `anti_entropy_ms`, and on a client's request
// (repair/requested_repair.h). A requested repair also sends what the peers lack. Otherwise each
// node repairs only itself, so that no key is repaired twice. The same mechanism fills a new
// replica (maintenance/bootstrapper.h). Writes that are known to be missed are repaired at once
// (maintenance/catch_up.h).
#ifndef KINDRED_MAINTENANCE_HEALER_H_
#define KINDRED_MAINTENANCE_HEALER_H_

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "loop/paced_walk.h"
#include "loop/waits.h"
#include "maintenance/bootstrapper.h"
#include "maintenance/catch_up.h"
#include "maintenance/range_stream.h"
#include "maintenance/return_tracker.h"
#include "maintenance/scrubber.h"
#include "message/outbox.h"
#include "repair/anti_entropy.h"
#include "repair/requested_repair.h"
#include "request/operation.h"
#include "request/settings.h"
#include "rollback/rollback_guard.h"
#include "routing/key_reader.h"
#include "state/cluster_state.h"
#include "state/dot_clock.h"
#include "state/flush_watermarks.h"
#include "state/info_counters.h"
#include "state/stripes.h"
#include "store/store.h"

namespace kindred {

class Healer : private AntiEntropy::Host {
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
    Changes& changes;
    FlushWatermarks& flushes;
    InfoCounters& counters;
    RequestedRepair& requested_repair;
    RollbackGuard& guard;
    Outbox& out;
    Waits& waits;
    KeyReader& reader;
  };
  // Blocks on the disk.
  Healer(const Deps& deps, uint32_t loop);

  void OnLinkUp(Peer peer);
  void OnLinkDown(Peer peer) {
    anti_entropy_.OnLinkDown(peer);
    bootstrapper_.OnLinkDown(peer);
    stream_.OnLinkDown(peer);
    if (loop_ == 0) catch_up_.OnLinkDown(peer);
  }
  void OnDigestAsk(LinkId link, const DigestAsk& ask, const Turn& turn);
  void OnRangeAsk(LinkId link, const RangeAsk& ask, const Turn& turn);
  void OnDigestTell(Peer from, const DigestTell& tell, const Turn& turn);
  void OnRangeTell(Peer from, const RangeTell& tell, const Turn& turn) {
    anti_entropy_.OnRangeTell(from, tell, turn.now_ms);
    GoOn(turn);
  }
  void OnRangeFrame(Peer from, RangeFrame&& frame, const Turn& turn) {
    stream_.OnFrame(from, std::move(frame), turn);
  }
  void OnCatchingUp(const Turn& turn) {
    if (loop_ == 0) catch_up_.OnCatchingUp(turn.now_ms);
  }
  void OnHeartbeat(Peer from, const SyncState& sync_state, const Turn& turn) {
    if (loop_ == 0) return_tracker_.OnHeartbeat(from, sync_state, turn);
  }
  void OnTick(const Turn& turn);

 private:
  // A walk over stored records, page by page.
  struct Walk {
    std::string from, until;
    uint64_t after = 0;  // this sequence has to be seen
    // Of a vnode that is counted: the counts of its slots.
    std::vector<std::pair<uint16_t, uint64_t>> counts;
    // Of one page: the link and the request that asked for it. No question: anti_entropy_ wants it,
    // by this number.
    LinkId link = 0;
    std::optional<RangeAsk> ask;
    uint64_t id = 0;
    bool verifies = false;  // it is a scrub, which reads the bodies too
  };
  // What a client has asked for.
  struct Requested {
    RepairReport report;
    std::set<Peer> open;        // peers still to be compared with in full
    std::set<uint32_t> vnodes;  // that were compared
    uint64_t healed_before = 0;
    uint64_t wrong_digests_before = 0;
    bool is_comparing = false;  // else it scrubs
  };

  bool IsReachable(Peer peer) const override;
  uint64_t RoundTripMs(Peer peer) const override {
    return deps_.cluster.view()->round_trip_ms(peer);
  }
  std::vector<uint32_t> VnodesSharedWith(Peer peer) override;
  std::optional<VnodeDigests> DigestsOf(uint32_t vnode) override;
  void Read(uint64_t id, const std::string& from, const std::string& until) override;
  bool IsNear(Peer peer) const override;
  bool HasToFill(uint32_t vnode) const override { return deps_.cluster.view()->HasToFill(vnode); }
  bool Stream(uint64_t id, uint32_t vnode, const std::string& from,
              const std::string& until) override;
  void EndStreams() override { stream_.Clear(); }
  void Mend(const RangeTell::Item& theirs) override;
  void Heed(uint32_t vnode, const DigestTell::Promises& promises) override;
  bool IsBusy() const override;
  bool IsIdle() const override;
  void OnCompared(Peer peer) override;
  void Send(Peer to, Message message) override;

  void OnMended(const std::string& key, KeyReader::Mended mended, const Turn& turn);
  void OnStreamed(uint64_t id, const std::string& next, uint64_t healed, const Turn& turn);
  void MendKeys(bool fills, const Turn& turn);
  uint64_t StoredKeys(const Topology& topology);
  bool IsFilling(const ClusterView& view) const;
  void TickComparisons(const Turn& turn);
  void TickRequested(const Turn& turn);
  void BeginRequested(const RepairReport& report, const Turn& turn);
  void CompareForRequested(const Turn& turn);
  void EndRequested();
  // Those of its slots whose digests are not known; or all, to verify them.
  void BeginCounts(uint32_t vnode, bool verifies);
  bool IsCounting() const;
  void Scrub(const Turn& turn);
  void CountUntimed();
  void BeginToFree();
  void CountFlushed();
  KeyHashes HashesOf(const Page& page) const;
  void Count(Walk& walk, const Page& page);
  void NoteReturns(const ClusterView& view, uint64_t now_ms);
  bool TakeOnlySyncStates(const ClusterView& view);
  void FindDeadAsNewPrimary(const std::vector<Peer>& former, const ClusterView& view);
  void CompareWithReturned(Peer peer);
  void Start(Walk walk);
  void GoOn(const Turn& turn);
  void ReadPage(const Turn& turn);
  void OnScanned(const Page& page, const Turn& turn);

  const Deps deps_;
  const uint32_t loop_;
  AntiEntropy anti_entropy_;
  Bootstrapper bootstrapper_;
  CatchUp catch_up_;
  ReturnTracker return_tracker_;
  RangeStream stream_;
  Scrubber scrubber_;
  std::deque<Walk> walks_;  // the first one is under way
  PacedWalk pages_;
  std::deque<std::string> to_mend_;  // record keys
  size_t mending_ = 0;               // keys that are being read
  std::optional<Requested> requested_;
  uint64_t compare_at_ms_ = 0;     // with everybody
  uint32_t flushes_ = 0;           // that this node has heard of,
  uint32_t to_free_ = UINT32_MAX;  // and the first vnode that may still have what they ended
  std::string freed_flushes_;      // the watermarks, as they are stored when that is gone
  uint32_t timed_stripes_ = 0;     // whose numbers of live keys lack nothing
  std::set<Peer> passed_over_;     // by writers, when the view was this version
  uint64_t view_version_ = 0;
  uint64_t dealt_epoch_ = 0;
  std::vector<Peer> primaries_;         // of that view, by vnode
  std::vector<SyncState> sync_states_;  // and by member
  std::set<Peer> returned_;             // and not yet compared with
};

}  // namespace kindred

#endif  // KINDRED_MAINTENANCE_HEALER_H_
