// Tombstone garbage collection. A deleted or expired key is kept as a tombstone until all its
// replicas have that, because a replica without it would resurrect the value. Actors without a
// version are pruned from a record's context in the same way. tests/models/forgetting.py checks the
// rules:
//
//   1. The key's primary asks *all* replicas whether they durably hold exactly its record.
//   2. If so, each collects it a little later, unless it has changed (Stripe::Settle).
//   3. Each also stores a *fence*: a time above the clocks of the nodes that agreed. An older
//      message may carry the deleted value, so writes and copies from before the fence are refused.
//   4. A copy is as old as the oldest answer that was merged into it.
//   5. A read ignores an answer that is older than the fence in another replica's answer.
//   6. All other nodes are asked whether they have a hint for the key (replica/hints.h). It could
//      resurrect the value, or be refused although it is the only copy of a write. A large cluster
//      instead asks once for many rounds whether they have any hints: a *poll*, which is a
//      SettleAsk without items. Only nodes with hints, or whose clients watch absent keys
//      (session/absence_watch.h), are then asked about the keys.
//   7. With the fence, each replica stores the marks of the others' disks
//      (rollback/rollback_guard.h). A disk that is rolled back to before the tombstone is then
//      refused.
//   8. A member that is gone is *passed over* if it can have no hint for the vnode
//      (maintenance/hint_holders.h), and no replica reaches it. It then fails its watches of absent
//      keys (maintenance/contacts.h). A vacancy (topology/vacancy.h) has no data, and is never
//      asked.
//
//     primary                            each other node
//       |--- SettleAsk keys, digests ------->|
//       |<-- SettleTell others, clock -------|   `others` are not so
//       |         a second                   |
//       |--- Settle keys, digests, fence --->|
//
// The stripes report new tombstones. While a needed node is down, they are kept. When it returns,
// the Healer rescans the slots with tombstones, which reports them again. It also does so for a
// vnode whose primary this node becomes. state/floors.h tells which replica holds up collection.
//
// Each loop's Node has one, for its own stripes.
#ifndef KINDRED_MAINTENANCE_SETTLER_H_
#define KINDRED_MAINTENANCE_SETTLER_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "loop/record_loader.h"
#include "maintenance/hint_holders.h"
#include "maintenance/tombstone_ranges.h"
#include "replica/hints.h"
#include "replica/missed_writes.h"
#include "replica/stripe.h"
#include "request/operation.h"
#include "request/settings.h"
#include "rollback/rollback_guard.h"
#include "state/disk_health.h"
#include "state/dot_clock.h"
#include "state/floors.h"
#include "state/info_counters.h"
#include "state/stripes.h"

namespace kindred {

class Settler {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    Stripes& stripes;
    DotClock& clock;
    const DiskHealth& disk;
    MissedWrites& missed_writes;
    Hints& hints;
    const HintHolders& hint_holders;
    Floors& floors;
    InfoCounters& counters;
    Store& store;
    RollbackGuard& guard;
    RecordLoader& loader;
    Waits& waits;
  };
  explicit Settler(const Deps& deps);

  // Takes the stripe's new candidates for collection. REQUIRES: its lock.
  void Take(Stripe& stripe, const Turn& turn);
  void OnTick(const Turn& turn);
  void OnSettleAsk(LinkId link, const SettleAsk& ask, const Turn& turn);
  void OnSettleTell(Peer from, const SettleTell& tell, const Turn& turn);
  void OnSettle(const Settle& settle, const Turn& turn);

 private:
  // Keys whose next attempt is due at `at_ms`.
  struct Waiting {
    uint64_t at_ms = 0;
    uint32_t tries = 0;
    std::vector<std::string> keys;
  };
  struct Round {
    ReplicaSet replicas;
    std::vector<SettleAsk::Item> items;
    PeerList told;             // the replicas that have replied, and the vacancies
    std::vector<Peer> silent;  // among the nodes that are not replicas
    uint64_t fence = 0;
    uint64_t until_ms = 0;  // then it collects if all have replied, and otherwise retries
    uint32_t tries = 0;
    uint64_t poll = 0;  // its id; 0: none
    std::vector<TimelineMark> marks = {};
    uint64_t own_mark_after = 0;  // sequence
  };
  // The reply to another node's round.
  struct Answer {
    LinkId link = 0;
    SettleTell tell;
    size_t open = 0;  // items, and the message itself
  };

  void Wait(std::vector<std::string> keys, uint32_t tries, const Turn& turn);
  size_t RoomForPages() const;
  void Begin(Waiting waiting, const Turn& turn);
  // Of keys whose primary this node is. Those that are busy, or not in memory, go to `again`.
  std::vector<Round> RoundsFor(std::vector<std::string> keys, uint32_t tries,
                               std::vector<std::string>* again, const Turn& turn);
  void AskForRounds(std::vector<Round> rounds, const Turn& turn);
  void OnPolled(Peer from, const SettleTell& tell, const Turn& turn);
  void End(Round& round, const Turn& turn);
  RollbackGuard::OwnMark OwnMark();  // none where there are no marks
  bool HasAll(const Round& round) const;
  Round NewRound(const ReplicaSet& replicas, uint32_t tries, const ClusterView& view) const;
  bool HasReplicas(const ReplicaSet& replicas, const ClusterView& view) const;
  std::optional<Peer> FindAwaited(uint32_t vnode, const ClusterView& view) const;
  uint64_t NoticedMs(uint32_t tries, const Turn& turn) const;
  void OnRefused(std::vector<std::string> keys, Peer by, uint32_t tries, const Turn& turn);
  void CheckItem(const SettleAsk::Item& item, uint32_t index, const std::shared_ptr<Answer>& answer,
                 const Turn& turn);
  void SendIfWhole(Answer& answer, const Turn& turn);  // decrements `open`
  void Postpone(const std::string& key, const Turn& turn);
  // Null: it is being loaded.
  const CachedRecord* Find(Stripe& stripe, const std::string& key);
  Stripe& StripeOf(const std::string& key, const Turn& turn);

  const Deps deps_;
  std::deque<Waiting> waiting_;  // by time
  size_t waiting_pages_ = 0;     // among their keys
  TombstoneRanges overflow_;
  std::map<uint64_t, Round> rounds_;
  uint64_t last_id_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_MAINTENANCE_SETTLER_H_
