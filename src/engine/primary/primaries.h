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
#include "primary/primary_parts.h"

namespace kindred {

class Primaries {
 public:
  explicit Primaries(const PrimaryParts& parts);
  Primaries(const Primaries&) = delete;

  // REQUIRES: the stripe's lock, for what is done with it.
  Primary& operator[](uint32_t stripe) { return *primaries_[stripe]; }
  Primary& OfVnode(uint32_t vnode) { return *primaries_[parts_.stripes.IndexOf(vnode)]; }

  FrameSender& SenderOf(uint32_t loop) { return senders_[loop]; }

  // Held while a part queues for locks, so that two parts have the same order in all queues.
  // It is taken before a stripe's lock.
  std::mutex& arrival_mutex() { return arrival_mutex_; }

  // Answers to the writes of a frame. REQUIRES: no stripe's lock is held.
  void OnAck(Peer from, const AckFrame& ack, const Turn& turn);
  void OnNack(Peer from, const Nack& nack, const Turn& turn);

  // Calls act(stripe, primary) for the stripes whose time this loop keeps, each under its lock.
  template <typename Act>
  void ForLoop(uint32_t loop, const Act& act) {
    Stripes& stripes = parts_.stripes;
    for (uint32_t index = loop; index < stripes.size(); index += stripes.lanes()) {
      std::lock_guard lock(stripes[index].mutex());
      act(stripes[index], *primaries_[index]);
    }
  }

 private:
  const PrimaryParts parts_;
  std::mutex arrival_mutex_;
  std::vector<FrameSender> senders_;  // by loop
  std::vector<std::unique_ptr<Primary>> primaries_;
};

}  // namespace kindred

#endif  // KINDRED_PRIMARY_PRIMARIES_H_
