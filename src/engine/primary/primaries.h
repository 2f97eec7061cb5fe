// The primaries of all stripes.
//
// Any thread. The set is constant; each primary is guarded by its stripe's lock.
#ifndef KINDRED_PRIMARY_PRIMARIES_H_
#define KINDRED_PRIMARY_PRIMARIES_H_

#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

#include "primary/primary.h"
#include "proposer/primary_deps.h"

namespace kindred {

class Primaries {
 public:
  explicit Primaries(const PrimaryDeps& deps);
  Primaries(const Primaries&) = delete;

  // REQUIRES: the stripe's lock, for what is done with it.
  Primary& operator[](uint32_t stripe) { return *primaries_[stripe]; }
  Primary& OfVnode(uint32_t vnode) { return *primaries_[deps_.stripes.IndexOf(vnode)]; }

  const ClusterState& cluster() const { return deps_.cluster; }
  FrameSender& SenderOf(uint32_t loop) { return senders_[loop]; }

  // Held while a part queues for locks, so that two parts have the same order in all queues.
  // It is taken before a stripe's lock.
  std::mutex& arrival_mutex() { return arrival_mutex_; }

  // Answers to the writes of a frame. REQUIRES: no stripe's lock is held.
  void OnAck(Peer from, const AckFrame& ack, const Turn& turn);
  void OnNack(Peer from, const Nack& nack, const Turn& turn);
  // The part of the share with this id is synced locally. Likewise.
  void OnSynced(uint64_t id, const Turn& turn);
  // Concludes a transaction's shares, up to about so many keys. False: some are left. Likewise.
  bool OnVerdict(const Verdict& verdict, size_t keys_max, const Turn& turn);

  // Calls act(stripe, primary) for the stripes that this loop ticks, each under its lock.
  template <typename Act>
  void ForLoop(uint32_t loop, const Act& act) {
    Stripes& stripes = deps_.stripes;
    for (uint32_t index = loop; index < stripes.size(); index += stripes.lanes()) {
      std::lock_guard lock(stripes[index].mutex());
      act(stripes[index], *primaries_[index]);
    }
  }

 private:
  void CountAck(Peer from, const AckFrame& ack, const Changes::Place& first, PartTally& part,
                const Turn& turn);
  void TellShares(const SentFrame& frame, PartTally& part, const Turn& turn);
  void Split(const SentFrame& frame, PartTally& part, const Turn& turn);
  bool NeedsOwnAck(const SentFrame& frame, size_t index, bool vouches, const Turn& turn) const;

  const PrimaryDeps deps_;
  std::mutex arrival_mutex_;
  std::vector<FrameSender> senders_;  // by loop
  std::vector<std::unique_ptr<Primary>> primaries_;
};

}  // namespace kindred

#endif  // KINDRED_PRIMARY_PRIMARIES_H_
