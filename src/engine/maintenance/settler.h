// Lets go of what is dead: a deleted or expired key is kept as a tombstone until all of its
// replicas have that, as whoever lacks it would bring back what it buried. Likewise for actors of
// which a record has no version any more. tests/models/forgetting.py has the rules as a model that
// runs:
//
//   1. The key's primary asks *all* replicas whether they hold just its record, durably.
//   2. If so each lets go of it, some time later, if it has not changed since (Stripe::Settle).
//   3. With it each keeps a *fence*: a time above the clocks of those who said so. What was told of
//      the key before then may come from somebody who still had what was buried. So nothing that
//      was named or gathered before the fence is taken.
//   4. A copy is as old as the oldest word in it.
//   5. Who reads leaves out what was told before the fence of another who has told.
//   6. All other nodes are asked, too, whether they keep a hint of the key (replica/hints.h): it
//      could bring back what was buried, or be refused though nobody else has what it holds.
//      A large cluster asks them for many rounds at once whether they keep any hints: a *poll*,
//      which is a SettleAsk without items. Only a node that does is asked about the keys, and one
//      whose clients watch absent keys (session/absence_watch.h).
//   7. With the fence each keeps the marks of their disks (rollback/rollback_guard.h). A disk that
//   goes
//      back to before the tombstone is refused then.
//
//     primary                            each other node
//       |--- SettleAsk keys, digests ------->|
//       |<-- SettleTell others, clock -------|   `others` are not so
//       |         a second                   |
//       |--- Settle keys, digests, fence --->|
//
// What has died comes from the stripes. Where a replica is away it stays: when that is back slots
// that hold something dead are counted anew, which finds it (Healer). What is kept so, and for
// whom, is told by state/floors.h.
//
// Each loop's Node has one, for its own stripes.
#ifndef KINDRED_MAINTENANCE_SETTLER_H_
#define KINDRED_MAINTENANCE_SETTLER_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "loop/record_loader.h"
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
  struct Parts {
    const Settings& settings;
    Stripes& stripes;
    DotClock& clock;
    const DiskHealth& disk;
    MissedWrites& missed_writes;
    Hints& hints;
    Floors& floors;
    InfoCounters& counters;
    Store& store;
    RollbackGuard& guard;
    RecordLoader& loader;
  };
  explicit Settler(const Parts& parts) : parts_(parts) {}

  // Takes over what the stripe has noticed. REQUIRES: its lock.
  void Take(Stripe& stripe, const Turn& turn);
  void OnTick(const Turn& turn);
  void OnSettleAsk(LinkId link, const SettleAsk& ask, const Turn& turn);
  void OnSettleTell(Peer from, const SettleTell& tell, const Turn& turn);
  void OnSettle(const Settle& settle, const Turn& turn);

 private:
  // Keys that are looked at when it is time.
  struct Waiting {
    uint64_t at_ms = 0;
    uint32_t tries = 0;
    std::vector<std::string> keys;
  };
  struct Round {
    ReplicaSet replicas;
    std::vector<SettleAsk::Item> items;
    PeerList told;
    std::vector<Peer> silent;  // of those who are no replicas
    uint64_t fence = 0;
    uint64_t until_ms = 0;  // then it is over: it has been told by all, or is tried again
    uint32_t tries = 0;
    uint64_t poll = 0;  // its id; 0: none
    std::vector<TimelineMark> marks = {};
    uint64_t own_mark_after = 0;  // sequence
  };
  // To another's round.
  struct Answer {
    LinkId link = 0;
    SettleTell tell;
    size_t open = 0;  // items, and the message itself
  };

  void Wait(std::vector<std::string> keys, uint32_t tries, const Turn& turn);
  void Begin(const Waiting& waiting, const Turn& turn);
  void AskForRounds(std::vector<Round> rounds, const Turn& turn);
  void OnPolled(Peer from, const SettleTell& tell, const Turn& turn);
  void End(Round& round, const Turn& turn);
  RollbackGuard::OwnMark OwnMark();  // none where there are no marks
  bool HasAll(const Round& round) const;
  std::vector<Peer> OthersThan(const ReplicaSet& replicas, const ClusterView& view) const;
  uint64_t NoticedMs(uint32_t tries, const Turn& turn) const;
  void OnRefused(std::vector<std::string> keys, Peer by, uint32_t tries, const Turn& turn);
  void LookAt(const SettleAsk::Item& item, uint32_t index, const std::shared_ptr<Answer>& answer,
              const Turn& turn);
  void SendIfWhole(Answer& answer, const Turn& turn);  // one less is open
  void Postpone(const std::string& key, const Turn& turn);
  // Null: it is not in memory, but is on its way there.
  CachedRecord* Find(Stripe& stripe, const std::string& key);
  Stripe& StripeOf(const std::string& key, const Turn& turn);

  const Parts parts_;
  std::deque<Waiting> waiting_;  // by time
  std::map<uint64_t, Round> rounds_;
  uint64_t last_id_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_MAINTENANCE_SETTLER_H_
