#include "state/patience.h"

#include <algorithm>

namespace kindred {
namespace {

// So fast at least a node stores what has arrived, and answers.
constexpr uint64_t kBytesPerMs = 4096;
constexpr uint64_t kStoodStillMs = 200;

}  // namespace

void Patience::OnLargeMoved(size_t bytes, uint64_t now_ms) {
  if (bytes < kLargeBytes) return;
  const uint64_t more = bytes / kBytesPerMs;
  // What is smaller must not renew a longer time, which would then never end.
  if (now_ms + more <= until_ms_.load(std::memory_order_relaxed)) return;
  more_ms_.store(more, std::memory_order_relaxed);
  until_ms_.store(now_ms + more, std::memory_order_relaxed);
}

void Patience::OnLook(uint64_t before_ms, uint64_t now_ms) {
  const uint64_t until_ms = until_ms_.load(std::memory_order_relaxed);
  if (before_ms == 0 || before_ms >= until_ms || now_ms < before_ms + kStoodStillMs) return;
  until_ms_.store(until_ms + (now_ms - before_ms), std::memory_order_relaxed);
}

uint64_t Patience::MoreMs(uint64_t now_ms) const {
  if (now_ms >= until_ms_.load(std::memory_order_relaxed)) return 0;
  return std::min(now_ms, more_ms_.load(std::memory_order_relaxed));
}

}  // namespace kindred
