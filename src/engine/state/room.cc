#include "state/room.h"

#include <algorithm>
#include <mutex>
#include <utility>

namespace kindred {
namespace {

constexpr uint64_t kReplicaLagMs = 10;    // waited after the data has last shrunk,
constexpr uint64_t kRoomWaitMsMax = 250;  // and in all
// Each of the first refusals is waited for. After them a client spends at most half its time so.
constexpr uint32_t kWaitedRefusals = 4;

bool HasKeysThatExpire(Stripes& stripes) {
  for (uint32_t index = 0; index < stripes.size(); ++index) {
    Stripe& stripe = stripes[index];
    std::lock_guard lock(stripe.mutex());
    for (const auto& [where, number] : stripe.counts().all()) {
      if (number.with_expiry > 0) return true;
    }
  }
  return false;
}

}  // namespace

Eviction::Room RoomNow(const Eviction& eviction, const Stripes& stripes) {
  using Room = Eviction::Room;
  const Room room = eviction.room();
  const Eviction::Recount recount = eviction.recount();
  if (recount == Eviction::Recount::kNot) return room;
  if (room == Room::kSome && recount == Eviction::Recount::kWhenFull) return room;
  const uint64_t bytes_max = eviction.bytes_max();
  if (bytes_max == 0 || stripes.KeptBytes() + Eviction::kLeastRecordBytes <= bytes_max) {
    return Room::kSome;
  }
  return room == Room::kSome ? Room::kNone : room;
}

void RoomWait::FindPrepared(Stripes& stripes) {
  prepared_.clear();
  for (uint32_t index = 0; index < stripes.size(); ++index) {
    std::lock_guard lock(stripes[index].mutex());
    for (const UndecidedGroup& group : stripes[index].undecided().All())
      prepared_.push_back({index, group->items.front().key, NameOf(*group)});
  }
}

void RoomWait::DropDecided(Stripes& stripes) {
  for (; !prepared_.empty(); prepared_.pop_back()) {
    const Prepared& last = prepared_.back();
    std::lock_guard lock(stripes[last.stripe].mutex());
    if (stripes[last.stripe].undecided().Find(last.key, last.dot) != nullptr) return;
  }
}

bool RoomWait::Waits(Eviction& eviction, Stripes& stripes, bool is_alone, uint64_t now_ms) {
  DropDecided(stripes);
  const uint64_t kept_bytes = stripes.KeptBytes();
  const bool has_shrunk = kept_bytes < std::exchange(kept_bytes_, kept_bytes);
  if (!is_waiting_) {
    if (refusals_ == kWaitedRefusals && now_ms < trusted_until_ms_ && !has_shrunk) return false;
    since_ms_ = now_ms;
    awaits_sweep_ = eviction.active_expiry() && HasKeysThatExpire(stripes);
    if (awaits_sweep_) eviction.WantSweep();
    FindPrepared(stripes);
  }
  if (!is_waiting_ || has_shrunk) until_ms_ = now_ms + (is_alone ? 0 : kReplicaLagMs);
  const bool is_unswept = awaits_sweep_ && eviction.swept_ms() < since_ms_;
  is_waiting_ = now_ms < since_ms_ + kRoomWaitMsMax &&
                (now_ms < until_ms_ || is_unswept || !prepared_.empty());
  if (is_waiting_) return true;
  refusals_ = std::min(refusals_ + 1, kWaitedRefusals);
  trusted_until_ms_ = now_ms + std::max(now_ms - since_ms_, kReplicaLagMs);
  return false;
}

}  // namespace kindred
