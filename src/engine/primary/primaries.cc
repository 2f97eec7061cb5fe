#include "primary/primaries.h"

#include "base/check.h"
#include "primary/round.h"

namespace kindred {

Primaries::Primaries(const PrimaryParts& parts) : parts_(parts) {
  for (uint32_t loop = 0; loop < parts_.stripes.lanes(); ++loop)
    senders_.emplace_back(parts_, loop);
  for (uint32_t index = 0; index < parts_.stripes.size(); ++index) {
    primaries_.push_back(std::make_unique<Primary>(parts_.stripes[index], parts_, senders_, index));
  }
}

// The writes of a stripe mostly follow each other, as they were made under one hold of its lock.
void Primaries::OnAck(Peer from, const AckFrame& ack, const Turn& turn) {
  SLOW_CHECK(Stripe::Mutex::IsNoneHeld());
  const Changes::Place first = parts_.changes.Find(ack.id);
  if (first.frame == nullptr || (ack.id & kFrameBit) == 0) return;
  const SentFrame& frame = *first.frame;
  const Changes::Indexes news =
      ack.heard ? Changes::Indexes() : parts_.changes.OnAck(from, first, ack.taken);
  const size_t end = std::min(frame.writes.size(), first.index + ack.taken.size());
  // The first ack decides most writes, and later ones have little to do.
  constexpr size_t kFetchedAhead = 4;
  size_t fetched =
      first.frame->has_ack.exchange(!ack.heard, std::memory_order_relaxed) ? end : first.index;
  for (size_t i = first.index; i < end;) {
    const uint32_t stripe = parts_.stripes.IndexOf(frame.writes[i].vnode);
    std::lock_guard lock(parts_.stripes[stripe].mutex());
    for (; i < end && parts_.stripes.IndexOf(frame.writes[i].vnode) == stripe; ++i) {
      for (; fetched < std::min(end, i + kFetchedAhead); ++fetched) {
        Prefetch(frame.writes[fetched].pending, sizeof(PendingWrite));
        Prefetch(frame.writes[fetched].record, sizeof(CachedRecord));
      }
      const char state = ack.taken[i - first.index];
      if (state == AckFrame::kNotTaken) continue;
      const bool vouches = state == AckFrame::kTaken && news[i] && ack.standing.has_value();
      primaries_[stripe]->OnAck(from, frame, i, ack.heard, vouches ? &*ack.standing : nullptr,
                                turn);
    }
  }
}

void Primaries::OnNack(Peer from, const Nack& nack, const Turn& turn) {
  SLOW_CHECK(Stripe::Mutex::IsNoneHeld());
  const Changes::Place place = parts_.changes.Find(nack.id);
  if (place.frame == nullptr) return;
  const uint32_t vnode = place.frame->writes[place.index].vnode;
  std::lock_guard lock(parts_.stripes.OfVnode(vnode).mutex());
  OfVnode(vnode).OnNack(from, place, nack, turn);
}

}  // namespace kindred
