// Makes sure that a primary's own records are those of a majority, before it searches them.
//
//     primary                              replica
//        |--- StampAsk vnodes, stamps ------->|
//        |<-- StampTell ----------------------|    empty if no stamp has changed; else slot digests
//        |--- RangeAsk ... ------------------>|    slots that differ (scatter/slot_comparison.h)
//
// A vnode is compared with a replica once, and again only when either's stamp has changed
// (scatter/stamps.h). One *round* runs at a time, and serves all queries that came before it began.
// It first asks only the replicas that it has compared with, and is hedged like a read.
//
// Owned by its loop.
#ifndef KINDRED_SCATTER_VNODE_CHECKS_H_
#define KINDRED_SCATTER_VNODE_CHECKS_H_

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "message/search_messages.h"
#include "scatter/slot_comparison.h"

namespace kindred {

class VnodeChecks {
 public:
  using Then = std::function<void(bool is_confirmed, const Turn&)>;

  explicit VnodeChecks(const SearchDeps& deps) : deps_(deps) {}

  // `then` may run at once. REQUIRES: `vnodes` are in order
  void Check(std::span<const uint32_t> vnodes, Then then, const Turn& turn);

  void OnTell(Peer from, StampTell&& tell, const Turn& turn);
  void OnRangeTell(Peer from, const RangeTell& tell, const Turn& turn);
  void OnLinkDown(Peer peer, const Turn& turn);
  void OnTick(const Turn& turn);

 private:
  struct Compared {
    Peer peer = kSelf;
    uint64_t own = 0, theirs = 0;  // stamps
  };
  // What it would take to count a replica whose stamp has changed.
  struct Difference {
    Peer peer = kSelf;
    uint64_t stamp = 0;
    std::vector<uint16_t> slots;
    std::vector<std::string> keys;
  };
  struct Vnode {
    uint32_t number = 0;
    uint64_t stamp = 0;
    bool has_majority = false;
    bool is_refused = false;  // some replica has not granted it to this node
    PeerList asked = {};
    PeerList confirmed = {};
    PeerList expected = {};  // those, and the ones that it is being compared with
    std::vector<Difference> differences = {};
  };
  struct Question {
    Peer peer = kSelf;
    std::vector<Vnode*> vnodes;  // in order
  };
  struct Round {
    std::vector<Then> waiting;
    std::shared_ptr<const Indexes::Snapshot> indexes;
    uint64_t epoch = 0;
    std::vector<Vnode> vnodes;  // never resized
    size_t lacking = 0;         // those without a majority
    std::map<uint64_t, Question> questions;
    bool has_asked_all = false;
    uint64_t hedge_ms = 0;
    uint64_t progress_ms = 0;
    std::deque<std::pair<Vnode*, Difference>> to_compare;
    std::vector<std::shared_ptr<SlotComparison>> comparisons;
  };

  void Begin(const Turn& turn);
  void Ask(const Turn& turn);
  PeerList PeersToAsk(const Vnode& vnode, const ClusterView& view) const;
  uint64_t KnownStamp(const Vnode& vnode, Peer peer) const;
  void OnChanged(Vnode& vnode, Peer peer, StampTell::Item&& item, const Turn& turn);
  void OnCompared(Vnode& vnode, Peer peer, uint64_t stamp, const Turn& turn);
  void Confirm(Vnode& vnode, Peer peer, const Turn& turn);
  void GoOn(const Turn& turn);
  bool PlanComparisons(const Turn& turn);  // false: some vnode cannot get its majority
  void BeginComparisons(const Turn& turn);
  bool IsOutdated(const Turn& turn) const { return round_->epoch != turn.view->epoch(); }
  void End(bool is_confirmed, const Turn& turn);

  const SearchDeps& deps_;
  std::vector<absl::InlinedVector<Compared, 1>>
      compared_;  // by vnode; in the order in which they are asked
  std::unique_ptr<Round> round_;
  bool is_beginning_ = false;  // BeginComparisons runs
  // For the next round.
  std::vector<Then> waiting_;
  std::vector<uint32_t> wanted_;
};

}  // namespace kindred

#endif  // KINDRED_SCATTER_VNODE_CHECKS_H_
