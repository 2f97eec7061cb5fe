#include "primary/primaries.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "loop/share_pass.h"
#include "proposer/round.h"

namespace kindred {
namespace {

constexpr size_t kFetchedAhead = 4;

void FetchWrite(const SentFrame::Write& write) {
  Prefetch(write.pending, sizeof(PendingWrite));
  Prefetch(write.record, sizeof(CachedRecord));
}

// The writes of a stripe mostly follow each other, as they were made under one hold of its lock.
void MoveLockTo(Stripe& stripe, std::unique_lock<Stripe::Mutex>* lock) {
  if (lock->mutex() == &stripe.mutex()) return;
  if (lock->owns_lock()) lock->unlock();
  *lock = std::unique_lock(stripe.mutex());
}

}  // namespace

Primaries::Primaries(const PrimaryDeps& deps) : deps_(deps) {
  for (uint32_t loop = 0; loop < deps_.stripes.lanes(); ++loop) senders_.emplace_back(deps_, loop);
  for (uint32_t index = 0; index < deps_.stripes.size(); ++index) {
    primaries_.push_back(std::make_unique<Primary>(deps_.stripes[index], deps_, senders_, index));
  }
}

void Primaries::OnAck(Peer from, const AckFrame& ack, const Turn& turn) {
  SLOW_CHECK(Stripe::Mutex::IsNoneHeld());
  const Changes::Place first = deps_.changes.Find(ack.id);
  if (first.frame == nullptr || (ack.id & kFrameBit) == 0) return;
  const SentFrame& frame = *first.frame;
  const Changes::Indexes news =
      ack.heard ? Changes::Indexes() : deps_.changes.OnAck(from, first, ack.taken);
  const size_t end = std::min(frame.writes.size(), first.index + ack.taken.size());
  if (turn.loop == frame.lane) {
    for (PartTally& part : first.frame->parts) CountAck(from, ack, first, part, turn);
  }
  // The first ack decides most writes, and later ones have little to do.
  size_t fetched =
      first.frame->has_ack.exchange(!ack.heard, std::memory_order_relaxed) ? end : first.index;
  std::unique_lock<Stripe::Mutex> lock;
  for (size_t i = first.index; i < end; ++i) {
    const char state = ack.taken[i - first.index];
    const bool vouches = state == AckFrame::kTaken && news[i] && ack.standing.has_value();
    if (state == AckFrame::kNotTaken || !NeedsOwnAck(frame, i, vouches, turn)) continue;
    const uint32_t stripe = deps_.stripes.IndexOf(frame.writes[i].vnode);
    MoveLockTo(deps_.stripes[stripe], &lock);
    for (fetched = std::max(fetched, i); fetched < std::min(end, i + kFetchedAhead); ++fetched)
      FetchWrite(frame.writes[fetched]);
    primaries_[stripe]->OnAck(from, frame, i, ack.heard, vouches ? &*ack.standing : nullptr, turn);
  }
}

// An ack that comes after the verdict may still validate a share's cached records.
bool Primaries::NeedsOwnAck(const SentFrame& frame, size_t index, bool vouches,
                            const Turn& turn) const {
  const PartTally* const part = frame.writes[index].part;
  if (part == nullptr || turn.loop != frame.lane || part->state == PartTally::State::kSplit)
    return true;
  return vouches && std::ranges::any_of(frame.KeysOf(index), [&](const SentFrame::Key& key) {
           return key.size != 0 && !deps_.changes.HasUndecided(frame.NameOf(key));
         });
}

void Primaries::CountAck(Peer from, const AckFrame& ack, const Changes::Place& first,
                         PartTally& part, const Turn& turn) {
  const auto is_taken = [&](size_t index) {
    return index >= first.index && index - first.index < ack.taken.size() &&
           ack.taken[index - first.index] != AckFrame::kNotTaken;
  };
  if (part.state != PartTally::State::kCounting || std::ranges::none_of(part.shares, is_taken))
    return;
  const SentFrame& frame = *first.frame;
  if (!std::ranges::all_of(part.shares, is_taken) &&
      !Sabotaged(deps_.settings.rules.tally_whole_acks))
    return Split(frame, part, turn);
  WriteTally& answers = part.answers;
  ack.heard ? answers.AddHeard(from) : answers.AddAck(from);
  if (!answers.OwnWouldDo() && !answers.AllAnswered()) return;
  if (answers.Decided() || part.sequence <= deps_.store.durable())
    return TellShares(frame, part, turn);
  if (!std::exchange(part.awaits_sync, true))
    turn.out->syncs.push_back({EntryId(frame.id, part.shares.front()), part.sequence});
}

void Primaries::OnSynced(uint64_t id, const Turn& turn) {
  SLOW_CHECK(Stripe::Mutex::IsNoneHeld());
  const Changes::Place place = deps_.changes.Find(id);
  PartTally* const part = place.frame == nullptr ? nullptr : place.frame->writes[place.index].part;
  if (part != nullptr && part->state == PartTally::State::kCounting)
    TellShares(*place.frame, *part, turn);
}

void Primaries::TellShares(const SentFrame& frame, PartTally& part, const Turn& turn) {
  bool have_voted = true;
  std::unique_lock<Stripe::Mutex> lock;
  for (size_t i = 0, fetched = 0; i < part.shares.size(); ++i) {
    const uint32_t stripe = deps_.stripes.IndexOf(frame.writes[part.shares[i]].vnode);
    MoveLockTo(deps_.stripes[stripe], &lock);
    for (; fetched < std::min(part.shares.size(), i + kFetchedAhead); ++fetched)
      FetchWrite(frame.writes[part.shares[fetched]]);
    have_voted = primaries_[stripe]->OnPartTally(frame, part.shares[i], turn) && have_voted;
  }
  if (have_voted) part.state = PartTally::State::kVoted;
}

void Primaries::Split(const SentFrame& frame, PartTally& part, const Turn& turn) {
  if (part.state != PartTally::State::kCounting) return;
  TellShares(frame, part, turn);
  part.state = PartTally::State::kSplit;
}

bool Primaries::OnVerdict(const Verdict& verdict, size_t keys_max, const Turn& turn) {
  Stripes& stripes = deps_.stripes;
  bool is_whole = true;
  std::vector<uint32_t> to_drain;
  SharePass pass(stripes);
  for (uint32_t lane = 0; lane < stripes.lanes(); ++lane) {
    for (uint32_t index = lane; index < stripes.size(); index += stripes.lanes()) {
      pass.Lock(index);
      is_whole = primaries_[index]->OnVerdict(verdict, &keys_max, turn) && is_whole;
      if (primaries_[index]->has_queues()) to_drain.push_back(index);
    }
  }
  pass.End();
  for (const uint32_t index : to_drain) {
    std::lock_guard lock(stripes[index].mutex());
    primaries_[index]->Drain(turn);
  }
  return is_whole;
}

void Primaries::OnNack(Peer from, const Nack& nack, const Turn& turn) {
  SLOW_CHECK(Stripe::Mutex::IsNoneHeld());
  const Changes::Place place = deps_.changes.Find(nack.id);
  if (place.frame == nullptr) return;
  PartTally* const part = place.frame->writes[place.index].part;
  if (part != nullptr && turn.loop == place.frame->lane) Split(*place.frame, *part, turn);
  const uint32_t vnode = place.frame->writes[place.index].vnode;
  std::lock_guard lock(deps_.stripes.OfVnode(vnode).mutex());
  OfVnode(vnode).OnNack(from, place, nack, turn);
}

}  // namespace kindred
