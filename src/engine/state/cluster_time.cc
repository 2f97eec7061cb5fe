#include "state/cluster_time.h"

#include "replica/grants.h"
#include "state/boot.h"

namespace kindred {
namespace {

constexpr uint64_t kNoteTimeMs = 10'000;

}  // namespace

uint64_t NamedAheadMaxMs(const Settings& settings) {
  return settings.max_clock_drift_ms + Grants::kLoggedMax * settings.grant_ms;
}

ClusterTime::ClusterTime(const Settings& settings, Store& store, DotClock& clock)
    : settings_(settings),
      store_(store),
      clock_(clock),
      cluster_clock_(settings.max_clock_drift_ms, NamedAheadMaxMs(settings)) {}

void ClusterTime::OnWallClock(uint64_t wall_ms, size_t members, uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  cluster_clock_.set_members(members);
  cluster_clock_.OnWallClock(wall_ms, MsOfTime(clock_.last()), now_ms);
  TakeTimeLocked(members);
  // The next life has to go on from here, or it would refuse the times in its own records.
  if (set_back_ms() <= settings_.max_clock_drift_ms || now_ms < note_time_ms_) return;
  note_time_ms_ = now_ms + kNoteTimeMs;
  store_.Commit(TimeBatch(TimeOfMs(clock_.TimeMs(now_ms))));
}

void ClusterTime::OnClocks(Peer from, const Clocks& told, uint64_t named, size_t members,
                           uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  cluster_clock_.OnAnswer(from, told, MsOfTime(named), now_ms);
  TakeTimeLocked(members);
}

void ClusterTime::TakeTimeLocked(size_t members) {
  if (members <= 1 || cluster_clock_.has_compared()) {
    clock_.SetTime(cluster_clock_.ahead_ms(), cluster_clock_.not_before_ms());
  }
  set_back_ms_.store(cluster_clock_.set_back_ms(), std::memory_order_relaxed);
}

void ClusterTime::Forget(Peer peer) {
  std::lock_guard lock(mutex_);
  cluster_clock_.Forget(peer);
}

Clocks ClusterTime::TellClocks(uint64_t asked_ms, uint64_t now_ms) const {
  std::lock_guard lock(mutex_);
  return cluster_clock_.Tell(asked_ms, now_ms);
}

ClusterTime::OwnClock ClusterTime::own_clock() const {
  std::lock_guard lock(mutex_);
  return {cluster_clock_.StateOf(kSelf), cluster_clock_.OffMs(kSelf)};
}

std::vector<bool> ClusterTime::Aside(size_t peers) const {
  std::lock_guard lock(mutex_);
  std::vector<bool> aside(peers);
  for (size_t peer = 0; peer < peers; ++peer) {
    aside[peer] = cluster_clock_.StateOf(static_cast<Peer>(peer)) != ClusterClock::State::kRight;
  }
  return aside;
}

bool ClusterTime::is_meeting() const {
  std::lock_guard lock(mutex_);
  return cluster_clock_.is_meeting();
}

}  // namespace kindred
