// Triggers anti-entropy repair as soon as replicas are likely to differ, so that the periodic run
// is only a safety net. The triggers:
//
//   - A replica has missed writes of this node (replica/missed_writes.h). When it accepts writes
//     again, the known keys are repaired, and then their vnodes are compared.
//   - Vnodes were reassigned. Nodes in the new epoch have dropped writes of the old one.
//   - A member was lost. Its last writes may have reached only some of the other replicas.
//   - A comparison has found a difference. Copies are not acknowledged, so the vnode is compared
//     again, with backoff: a key that is written all the time always differs.
//
// These comparisons also repair what only the peer lacks, since the peer does not run its own.
//
// Owned by loop 0's Healer.
#ifndef KINDRED_MAINTENANCE_CATCH_UP_H_
#define KINDRED_MAINTENANCE_CATCH_UP_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "repair/anti_entropy.h"
#include "replica/changes.h"
#include "request/settings.h"
#include "request/turn.h"
#include "state/timeout_extension.h"

namespace kindred {

class CatchUp {
 public:
  // All of them outlive it.
  CatchUp(const Settings& settings, const TimeoutExtension& timeout_extension, Changes& changes);

  void OnLinkUp(Peer peer) { unlinked_.erase(peer); }
  // Also for each failed attempt to dial, which is no new loss.
  void OnLinkDown(Peer peer);
  // A comparison with the peer has found a key of the vnode to differ.
  void OnDifference(Peer peer, uint32_t vnode);
  // A peer is mending many keys that this node has missed. Comparisons wait for that.
  void OnCatchingUp(uint64_t now_ms);
  bool is_being_mended() const { return mended_until_ms_ != 0; }

  // Collects the reasons.
  void OnTick(const Turn& turn);
  // Up to so many record keys that are to be mended now. A peer that has missed a good share of the
  // `stored` keys is left to stream them, and so is one whose indexer sets the pace.
  std::vector<std::string> TakeKeys(size_t most, absl::FunctionRef<uint64_t()> stored,
                                    const Turn& turn);
  // Asks for the comparisons that are due.
  void StartComparisons(AntiEntropy& anti_entropy, const Turn& turn);

 private:
  // What is to be compared with one peer.
  struct Plan {
    std::set<uint32_t> vnodes;
    uint64_t due_ms = 0;   // 0: not set yet
    uint32_t repeats = 0;  // since the last new reason
  };

  bool is_on() const {
    return settings_.anti_entropy_ms != 0 && !Sabotaged(settings_.rules.repair_misses);
  }
  void NoteView(const ClusterView& view);
  void TakeMissedVnodes(const ClusterView& view);
  void Want(Peer peer, uint32_t vnode);
  void WantAllReplicas(uint32_t vnode, const ClusterView& view);

  const Settings& settings_;
  const TimeoutExtension& timeout_extension_;
  Changes& changes_;
  std::map<Peer, Plan> plans_;
  std::set<Peer> unlinked_;
  std::set<Peer> lost_;  // since the last tick
  // As of the last view.
  uint64_t view_version_ = 0;
  uint64_t dealt_epoch_ = 0;
  std::set<Peer> alive_, relayed_;
  uint64_t sweep_at_ms_ = 0;
  uint64_t tell_at_ms_ = 0;       // CatchingUp
  uint64_t mended_until_ms_ = 0;  // 0: no peer has said that lately
};

}  // namespace kindred

#endif  // KINDRED_MAINTENANCE_CATCH_UP_H_
