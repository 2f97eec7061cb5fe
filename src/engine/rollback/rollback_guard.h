// Rollback detection: fences off a node whose disk has gone back in time, such as a restored
// snapshot or a copied directory. That node has forgotten acks and grants, and holds keys whose
// tombstones have been collected. tests/models/disasters.py checks the rules:
//
//   1. A node sends the members a *mark* of its history (timelines/timelines.h), once everything up
//      to the mark is synced. They store it.
//   2. Each start continues the history on a new timeline.
//   3. Before a replica collects a tombstone, it stores the marks of all nodes that agreed
//      (maintenance/settler.h). A node that is filled inherits the marks of its sources.
//   4. A link opens only if each end's history contains the mark that the other end has of it. A
//      node that one member refuses accepts no link at all. But if the refusal is mutual, only that
//      link is closed, so a stray copy cannot stop a cluster.
//
// An operator can declare an *amnesty*, which voids all marks, and spreads with links and marks.
// Nodes that a forced recovery has given up are refused in the same place, for ever. So is a node
// that has left a vacancy (topology/vacancy.h), but that one is told to refill itself.
//
// A node does not store that it was refused: after a restart it is refused again.
//
// Any thread; one lock, which is taken under none of the others.
#ifndef KINDRED_ROLLBACK_ROLLBACK_GUARD_H_
#define KINDRED_ROLLBACK_ROLLBACK_GUARD_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "message/link_vetter.h"
#include "request/settings.h"
#include "request/turn.h"
#include "state/cluster_state.h"
#include "state/identity.h"
#include "store/store.h"

namespace kindred {

class RollbackGuard final : public LinkVetter {
 public:
  // Why a member refuses this node.
  struct Refusal {
    enum class Why : uint8_t {
      kOutdated,  // its disk has gone back
      kCopy,      // likewise, or the node runs twice; and it was last at another address
      kVacated,   // by `kindred give-up`
      kGivenUp,   // by a forced recovery
    };
    Why why = Why::kOutdated;
    std::string by = {};             // that member's address
    std::string known_address = {};  // of this node, there
    bool may_refill = false;
  };
  // It may be told when `after` is durable.
  struct OwnMark {
    TimelineMark mark;
    uint64_t after = 0;
  };

  // All of them outlive it.
  RollbackGuard(const Settings& settings, Store& store, ClusterState& cluster,
                const Identity& identity);

  std::string AdmitVersion(uint8_t version) const override;
  LinkHistory Tell(std::string_view node_id) override;
  std::string Admit(std::string_view node_id, const LinkHistory& theirs) override;
  bool Refuses(std::string_view node_id) const override;
  // It rises when Refuses may have changed.
  uint64_t refusals() const { return refusals_.load(std::memory_order_acquire); }

  // Of loop 0.
  void OnTick(const Turn& turn);
  void OnNews(Peer from, const MarkNews& news, const Turn& turn);

  // Marks may go with messages.
  bool is_on() const { return settings_.mark_ms != 0; }
  // One that covers all that this node has written.
  OwnMark MarkNow();
  // What this node knows of these members, itself included.
  std::vector<TimelineMark> MarksOf(std::span<const Peer> peers, const ClusterView& view) const;
  // Stores marks that a third node has passed on, ahead of whatever is committed next. False: one
  // is on a timeline that this node has not vetted.
  bool Witness(std::span<const TimelineMark> marks);

  // The gravest one; nothing: no member refuses this node.
  std::optional<Refusal> refusal() const;
  // The member at `by` is linked to this node at another address.
  void NoteTwin(std::string by);
  // Ids of the members that this node has lately refused, as their disks have gone back.
  std::vector<std::string> outdated() const;

  // Each returns the sequence of its batch.
  uint64_t DeclareAmnesty(uint64_t now_ms);
  uint64_t GiveUp(std::span<const std::string> node_ids);
  bool has_given_up_any() const;

 private:
  std::string JudgeLocked(std::string_view node_id, const LinkHistory& theirs,
                          const ClusterView& view) REQUIRES(mutex_);
  void TakeAmnestyLocked(uint64_t amnesty) REQUIRES(mutex_);
  void SeeLocked(const TimelineMark& mark) REQUIRES(mutex_);
  void ForgetNonMembersLocked(const ClusterView& view) REQUIRES(mutex_);
  void AdvanceLocked(Batch* batch) REQUIRES(mutex_);
  void CommitLocked(Batch batch) REQUIRES(mutex_);  // with the marks that are not stored yet
  TimelineMark OwnMarkLocked() const REQUIRES(mutex_);

  const Settings& settings_;
  Store& store_;
  ClusterState& cluster_;
  const std::string address_;
  const uint64_t live_timeline_;
  std::atomic<uint64_t> refusals_{0};

  mutable Mutex mutex_;
  WitnessState state_ GUARDED_BY(mutex_);
  std::set<uint64_t> unstored_ GUARDED_BY(mutex_);   // nodes whose marks have changed
  bool has_written_ GUARDED_BY(mutex_) = true;       // since the last advance
  uint64_t own_sequence_ GUARDED_BY(mutex_) = 0;     // of the last batch that was committed here
  uint64_t marked_sequence_ GUARDED_BY(mutex_) = 0;  // of the last advance
  uint64_t stored_position_ GUARDED_BY(mutex_) = 0;
  TimelineMark told_ GUARDED_BY(mutex_);  // durable
  std::optional<OwnMark> untold_ GUARDED_BY(mutex_);
  bool tells_next_ GUARDED_BY(mutex_) = false;  // as soon as it is durable
  // A disk that is stuck gets no further ones.
  uint64_t last_round_sequence_ GUARDED_BY(mutex_) = 0;
  uint64_t now_ms_ GUARDED_BY(mutex_) = 0;
  uint64_t next_mark_ms_ GUARDED_BY(mutex_) = 0;
  uint64_t epoch_ GUARDED_BY(mutex_) = 0;
  std::map<std::string, Refusal, std::less<>> refused_by_ GUARDED_BY(mutex_);  // by id
  // When each was last refused.
  std::map<std::string, uint64_t, std::less<>> outdated_ms_ GUARDED_BY(mutex_);
};

}  // namespace kindred

#endif  // KINDRED_ROLLBACK_ROLLBACK_GUARD_H_
