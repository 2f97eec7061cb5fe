// The coordinator of a consistent, point-in-time snapshot of the whole cluster.
//
//   1. Freeze. Each reachable node takes a snapshot of its store, and from then on reports nothing
//      more as durable. To the rest of the node that is a slow disk.
//   2. Thaw. When they have answered, all go on, and confirm that they were frozen until then.
//   3. Recover. In between there was a moment at which each of these snapshots was its node's disk.
//      So they are what a power failure would have left, and the rules that survive one make them
//      consistent (recovery.h). That takes a majority of each vnode's replicas.
//   4. Read. Page by page, the records of the replicas that still answer are merged. Of those that
//      have the same digest of a slot, only the nearest is read.
//
// A *partial* snapshot makes do with fewer replicas, and leaves out vnodes that have none.
//
// Writes wait for one round trip. Nothing is stored, and the write path knows nothing of it.
//
// Kept alive by what it waits for; of one loop.
#ifndef KINDRED_SNAPSHOT_CLUSTER_SNAPSHOT_H_
#define KINDRED_SNAPSHOT_CLUSTER_SNAPSHOT_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "snapshot/recovery.h"
#include "snapshot/snapshot_rounds.h"

namespace kindred {

struct SnapshotPage {
  RecordsByKey records;
  std::set<std::string> outlined;  // these lack their payloads (replica/record_header.h)
};

class ClusterSnapshot : public std::enable_shared_from_this<ClusterSnapshot> {
 public:
  using OnTaken = std::function<void(bool is_taken, const Turn&)>;
  // Unavailable: too few replicas answer just now. DataLoss: too few still have the snapshot.
  using OnPage = std::function<void(absl::StatusOr<SnapshotPage>, const Turn&)>;

  // `rounds` and `rules` outlive it. No other snapshot has this name.
  ClusterSnapshot(SnapshotRounds& rounds, const Rules& rules, uint64_t name, const Turn& turn,
                  bool is_partial = false);

  void Take(OnTaken then, const Turn& turn);
  // A page may be empty. It ends before `until_slot` at the latest.
  // REQUIRES: it is taken, slot() < until_slot <= kSlots, and no page is being read
  void ReadPage(uint32_t entries_max, uint32_t until_slot, bool omits_bodies, OnPage then,
                const Turn& turn);
  // The whole records of the first few of these keys, and of no others. It does not move slot().
  // REQUIRES: it is taken, no page is being read, and these are ascending record keys, at least one
  void ReadKeys(std::vector<std::string> keys, OnPage then, const Turn& turn);
  // The slots before this one are not wanted any more.
  void SkipTo(uint16_t slot);
  // Two snapshots with the same digest of a slot have the same records there. 0: it has none, or is
  // empty. REQUIRES: it is taken
  std::vector<uint64_t> SlotDigests() const;
  // Of a partial one: how many vnodes are read from less than a majority, and from nobody.
  struct Shortfall {
    uint32_t below_majority = 0;
    uint32_t without_copy = 0;
  };
  Shortfall shortfall() const;
  // The nodes keep their snapshots for another while, or release them.
  void Keep(bool keeps, const Turn& turn);

  const Topology& topology() const { return view_.topology(); }
  // Where the next page begins; kSlots at the end.
  uint32_t slot() const;
  // The lowest Pacer::percent of the nodes that have worked on the last page.
  uint32_t pace() const { return pace_; }

 private:
  using Answers = SnapshotRounds::Answers;
  using Step = void (ClusterSnapshot::*)(const Turn&);

  void AskToFreeze(bool thaws, Step next, const Turn& turn);
  void Thaw(const Turn& turn);
  void ReadInFlight(const Turn& turn);
  void ReadTheirKeys(const Turn& turn);
  void ReadDigests(const Turn& turn);
  void Recover(const Turn& turn);
  // Reads all pages into the inputs of all nodes.
  void Gather(const std::vector<SnapshotRead>& reads, Step next, const Turn& turn);
  void GatherFrom(Peer peer, SnapshotRead read, Step next, const Turn& turn);
  void Drop(Peer peer, const Turn& turn);

  // The replicas that take part, the nearest first. Empty: they are too few.
  PeerList SourcesOf(uint32_t vnode) const;
  // Those of them that have to be read.
  PeerList DistinctOf(const PeerList& sources, uint16_t slot) const;
  // The slot before which the next page ends. It may add to the nodes that are asked for it.
  uint32_t PlanPage(uint32_t entries_max, uint32_t until_slot, PeerList* asked) const;
  std::optional<uint64_t> DigestAt(Peer peer, uint16_t slot) const;
  absl::StatusOr<SnapshotPage> FinishPage(const PeerList& asked, Answers& answers,
                                          std::string until, const Turn& turn);
  absl::StatusOr<SnapshotPage> MergePages(const PeerList& asked, Answers& answers,
                                          const std::string& from, std::string* until,
                                          const Turn& turn);

  SnapshotRounds& rounds_;
  const Rules& rules_;
  const uint64_t name_;
  const bool is_partial_;
  std::vector<uint32_t> needs_;  // by vnode: replicas that have to be read
  const ClusterView view_;       // when it began
  std::set<Peer> nodes_;         // that take part
  std::set<Peer> silent_;  // have left a page unanswered, and are read only if others are too few
  OnTaken on_taken_;
  size_t open_reads_ = 0;  // of Gather
  Recovery::Inputs inputs_;
  std::optional<Recovery> recovery_;
  std::map<Peer, absl::flat_hash_map<uint16_t, uint64_t>> digests_;  // of the slots that each holds
  uint32_t pace_ = Pacer::kFloor;
  std::string position_;  // a record key
  uint64_t slots_read_ = 0;
  uint64_t records_read_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_SNAPSHOT_CLUSTER_SNAPSHOT_H_
