#include "disk/sync_spacing.h"

#include <algorithm>

namespace kindred {
namespace {

constexpr std::chrono::milliseconds kRateWindow{500};
constexpr std::chrono::seconds kSpacingMax{15};  // then the rate is measured again
constexpr std::chrono::seconds kBackoffMax{30};
// Even an open loop has fewer writes with spacing, as more commands on a hot key share one.
constexpr double kRateShareMin = 0.8, kRateShareMax = 1.3;
// An open loop seldom falls so far behind. A closed loop does within about twenty syncs.
constexpr double kFirstCreditS = 0.02, kCreditSMax = 0.06;
// Below these there is little to save, or only one client.
constexpr double kSyncsPerIntervalMin = 1.3, kWritesPerSyncMin = 1.15;

double InSeconds(std::chrono::duration<double> duration) { return duration.count(); }

}  // namespace

void SyncSpacing::OnSync(size_t writes, Clock::time_point now) {
  // A stall of the disk says nothing about the clients.
  const double elapsed_s = InSeconds(std::min(now - last_sync_, 2 * interval_));
  last_sync_ = now;
  writes_ += static_cast<double>(writes);
  ++syncs_;
  credit_ += static_cast<double>(writes) - kRateShareMin * unspaced_rate_ * elapsed_s;
  credit_ = std::min(credit_, kCreditSMax * unspaced_rate_);
  if (is_on_ && credit_ < 0) {
    is_on_ = false;
    backoff_ = std::clamp<Clock::duration>(4 * backoff_, kRateWindow, kBackoffMax);
    retry_at_ = now + backoff_;
    BeginWindow(now);
  } else if (now >= window_begin_ + kRateWindow) {
    EndWindow(now);
    BeginWindow(now);
  }
}

void SyncSpacing::EndWindow(Clock::time_point now) {
  const double window_s = InSeconds(now - window_begin_);
  const double rate = writes_ / window_s;
  const double interval_s = InSeconds(interval_);
  if (is_on_) {
    backoff_ = {};
    const bool is_same_load =
        rate > unspaced_rate_ * kRateShareMin && rate < unspaced_rate_ * kRateShareMax;
    is_on_ = is_same_load && now < on_since_ + kSpacingMax;
    return;
  }
  is_on_ = now >= retry_at_ && syncs_ / window_s * interval_s > kSyncsPerIntervalMin &&
           writes_ > kWritesPerSyncMin * syncs_ && rate * interval_s < kWritesMax;
  on_since_ = now;
  unspaced_rate_ = rate;
  credit_ = kFirstCreditS * rate;
}

void SyncSpacing::BeginWindow(Clock::time_point now) {
  window_begin_ = now;
  writes_ = syncs_ = 0;
}

}  // namespace kindred
