#include "state/dot_clock.h"

#include <algorithm>

#include "base/check.h"

namespace kindred {
namespace {

bool Says(const Decided& decided, uint64_t time) {
  return time >= decided.from && time < decided.below &&
         !std::binary_search(decided.exceptions.begin(), decided.exceptions.end(), time);
}

}  // namespace

DotClock::DotClock(uint64_t actor, uint64_t start, uint64_t max_drift_ms, bool knows_time)
    : actor_(actor), knows_time_(knows_time), clock_(max_drift_ms) {
  HearLocked(start);
  own_.actor = actor;
  own_.from = start;
}

void DotClock::HearLocked(uint64_t time) {
  clock_.Hear(time);
  last_.store(clock_.last(), std::memory_order_release);
}

uint64_t DotClock::Name(uint64_t now_ms, size_t count) {
  std::lock_guard lock(mutex_);
  const uint64_t first = Peek(now_ms);
  HearLocked(first + count - 1);
  return first;
}

uint64_t DotClock::NameGuarded(uint64_t until, uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  // A clock that runs ahead of its grant by its own milliseconds still names what is left below.
  uint64_t time = clock_.Peek(NamedAfterMs(now_ms));
  if (time >= until) time = clock_.last() + 1;
  if (time >= until) return 0;
  HearLocked(time);
  in_flight_.push_back({time, false, 0});
  return time;
}

void DotClock::Settle(uint64_t time, bool decided, uint64_t after) {
  std::lock_guard lock(mutex_);
  const auto found = std::ranges::lower_bound(in_flight_, time, {}, &InFlight::time);
  CHECK(found != in_flight_.end() && found->time == time);
  found->over = true;
  found->after = after;
  if (decided) return;
  auto& exceptions = own_.exceptions;
  exceptions.insert(std::upper_bound(exceptions.begin(), exceptions.end(), time), time);
  if (exceptions.size() > kExceptionsMax) {
    own_.from = std::max(own_.from, exceptions.front() + 1);
    exceptions.erase(exceptions.begin());
  }
}

bool DotClock::Hear(uint64_t time, uint64_t now_ms) {
  if (time <= last()) return true;
  std::lock_guard lock(mutex_);
  if (IsTooFarAhead(time, now_ms)) return false;
  HearLocked(time);
  return true;
}

bool DotClock::Hear(const Context& context, uint64_t now_ms) {
  uint64_t latest = 0;
  for (const Dot& dot : context) latest = std::max(latest, dot.time);
  return latest == 0 || Hear(latest, now_ms);
}

Decided DotClock::decided(uint64_t durable) {
  std::lock_guard lock(mutex_);
  while (!in_flight_.empty() && in_flight_.front().over && in_flight_.front().after <= durable) {
    in_flight_.pop_front();
  }
  Decided decided = own_;
  decided.below = in_flight_.empty() ? clock_.last() + 1 : in_flight_.front().time;
  std::erase_if(decided.exceptions, [&](uint64_t time) { return time >= decided.below; });
  return decided;
}

void DotClock::Learn(const Decided& decided) {
  std::lock_guard lock(mutex_);
  if (decided.actor == actor_ || decided.actor == 0) return;
  if (others_.size() >= kActorsMax && !others_.contains(decided.actor)) return;
  Decided& known = others_[decided.actor];
  if (decided.below >= known.below) known = decided;
}

bool DotClock::IsDecided(const Dot& dot, uint64_t durable) {
  if (dot.actor == actor_) return Says(decided(durable), dot.time);
  std::lock_guard lock(mutex_);
  auto found = others_.find(dot.actor);
  return found != others_.end() && Says(found->second, dot.time);
}

void DotClock::NoteGuardedSentTo(std::span<const Peer> replicas) {
  std::lock_guard lock(mutex_);
  sent_to_.insert(replicas.begin(), replicas.end());
}

std::set<Peer> DotClock::TakeGuardedSentTo() {
  std::lock_guard lock(mutex_);
  return std::exchange(sent_to_, {});
}

}  // namespace kindred
