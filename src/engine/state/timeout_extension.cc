#include "state/timeout_extension.h"

#include <algorithm>

namespace kindred {
namespace {

// So fast at least a node stores what has arrived, and answers.
constexpr uint64_t kBytesPerMs = 4096;
constexpr uint64_t kStoodStillMs = 200;
// After a pause peers have about as long to be heard from.
constexpr uint64_t kAfterPauseMsMin = 300;
constexpr uint64_t kAfterPauseMsMax = 1000;
constexpr uint64_t kEarlierPausesMsMax = 10'000;

}  // namespace

void TimeoutExtension::OnLargeMoved(size_t bytes, uint64_t now_ms) {
  if (bytes < kLargeBytes) return;
  const uint64_t more = bytes / kBytesPerMs;
  // What is smaller must not renew a longer time, which would then never end.
  if (now_ms + more <= until_ms_.load(std::memory_order_relaxed)) return;
  more_ms_.store(more, std::memory_order_relaxed);
  until_ms_.store(now_ms + more, std::memory_order_relaxed);
}

void TimeoutExtension::OnLook(uint64_t before_ms, uint64_t now_ms) {
  const uint64_t until_ms = until_ms_.load(std::memory_order_relaxed);
  if (before_ms == 0 || before_ms >= until_ms || now_ms < before_ms + kStoodStillMs) return;
  until_ms_.store(until_ms + (now_ms - before_ms), std::memory_order_relaxed);
}

// Pauses that follow each other closely add up. One that several loops report counts once.
void TimeoutExtension::OnTurn(uint64_t before_ms, uint64_t now_ms) {
  if (before_ms == 0 || now_ms < before_ms + kStoodStillMs) return;
  const uint64_t gap_ms = now_ms - before_ms;
  const uint64_t earlier_ms =
      before_ms < paused_until_ms_ ? std::min(paused_ms_.load(), kEarlierPausesMsMax) : 0;
  const uint64_t new_ms = now_ms - std::clamp(resumed_ms_.exchange(now_ms), before_ms, now_ms);
  paused_ms_ = std::max(gap_ms, earlier_ms + new_ms);
  paused_until_ms_ = now_ms + std::clamp(gap_ms, kAfterPauseMsMin, kAfterPauseMsMax);
}

uint64_t TimeoutExtension::MoreMs(uint64_t now_ms) const {
  const uint64_t large_ms = now_ms < until_ms_ ? more_ms_.load() : 0;
  const uint64_t paused_ms = now_ms < paused_until_ms_ ? paused_ms_.load() : 0;
  return std::min(now_ms, large_ms + paused_ms);
}

}  // namespace kindred
