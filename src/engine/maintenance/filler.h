// How a node gets what it is to hold: one that has taken the place of another whose disk was lost,
// and one that vnodes move to (topology/moves.h). Until then it does not count as one that holds
// them (quorum/replica_set.h), though it takes what is written, grants and answers. What the others
// have acknowledged before they knew of it may be on any majority of them, so two things have to
// come from one at least of each.
//
// The records: this node compares what it holds with each of them (repair/anti_entropy.h), and
// streams what it lacks (maintenance/range_stream.h). It reads each key that still differs at all
// that can be reached, and takes what they tell. What is not known to
// be decided, and groups that are kept aside, the primary brings to an end first; then the key is
// read again.
//
// The promises: to whom they have granted a vnode, and up to when; their fences and their flushes.
//
// Each answers that only when it goes by the same epoch, and from then on heeds no word of an older
// one. When all of it is durable this node says so. In the place of a lost disk it counts then, and
// the others hear of it like of a new address; else the next epoch may come (members_change.cc).
// Where it dies on the way it begins anew, and finds little to do.
//
// Part of loop 0's Healer.
#ifndef KINDRED_MAINTENANCE_FILLER_H_
#define KINDRED_MAINTENANCE_FILLER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "repair/anti_entropy.h"
#include "request/operation.h"
#include "request/settings.h"
#include "state/cluster_state.h"
#include "store/store.h"

namespace kindred {

class Filler {
 public:
  // All of them outlive it.
  struct Parts {
    const Settings& settings;
    Store& store;
    ClusterState& cluster;
  };
  explicit Filler(const Parts& parts) : parts_(parts) {}

  // The walk with the peer has come to its end; keys that it has found may still be on their way.
  void OnCompared(Peer peer) { compared_.insert(peer); }
  // What was found with the peer may not have been read there.
  void OnLinkDown(Peer peer) { compared_.erase(peer); }
  // This node does not have all that was told of the key.
  void ReadAgain(const std::string& key, uint64_t now_ms);
  void TakeDue(uint64_t now_ms, std::deque<std::string>* keys);
  bool IsIdle() const { return again_.empty(); }

  // `is_idle`: no key is left to be read. REQUIRES: this node has to be filled.
  void OnTick(AntiEntropy& anti_entropy, bool is_idle, const Turn& turn);

 private:
  bool HasEnough(const ClusterView& view) const;

  const Parts parts_;
  uint64_t epoch_ = 0;  // by which it is filled
  std::set<Peer> compared_;
  std::set<Peer> filled_from_;
  std::deque<std::pair<uint64_t, std::string>> again_;  // keys, and when
  std::set<std::string> waiting_;                       // the same keys
  std::optional<uint64_t> complete_;                    // the sequence that has all of it
};

}  // namespace kindred

#endif  // KINDRED_MAINTENANCE_FILLER_H_
