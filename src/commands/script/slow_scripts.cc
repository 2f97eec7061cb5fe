#include "script/slow_scripts.h"

#include <algorithm>
#include <utility>

namespace kindred {

std::shared_ptr<SlowScripts::Running> SlowScripts::Begin(uint64_t now_ms, bool has_keys,
                                                         std::vector<std::string> fcall) {
  auto running = std::make_shared<Running>();
  running->began_ms = now_ms;
  running->has_keys = has_keys;
  running->fcall = std::move(fcall);
  const bool is_lowered = threshold_ms_.load(std::memory_order_relaxed) < kDefaultThresholdMs;
  std::lock_guard lock(mutex_);
  std::erase_if(running_, [](const auto& each) { return each.expired(); });
  running_.push_back(running);
  if (is_lowered && !has_keys) may_be_busy_.store(true, std::memory_order_relaxed);
  return running;
}

std::shared_ptr<const SlowScripts::Running> SlowScripts::OldestFunction() const {
  std::lock_guard lock(mutex_);
  for (const auto& each : AllLocked()) {
    if (!each->fcall.empty()) return each;
  }
  return nullptr;
}

SlowScripts::Busy SlowScripts::FindBusy(uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  for (const auto& each : AllLocked()) {
    if (each->has_keys || each->stop) continue;
    if (!IsStuck(*each, now_ms)) return Busy::kNot;
    return each->fcall.empty() ? Busy::kScript : Busy::kFunction;
  }
  may_be_busy_.store(false, std::memory_order_relaxed);
  return Busy::kNot;
}

bool SlowScripts::Kill(uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  const auto is_stuck = [&](const auto& each) { return IsStuck(*each, now_ms); };
  const auto all = AllLocked();
  const bool is_any_stuck = std::ranges::any_of(all, is_stuck);
  for (const auto& each : all) {
    if (!is_any_stuck || is_stuck(each)) each->stop = true;
  }
  return !all.empty();
}

bool SlowScripts::IsStuck(const Running& running, uint64_t now_ms) const {
  return running.began_ms + threshold_ms_.load(std::memory_order_relaxed) <= now_ms;
}

std::vector<std::shared_ptr<SlowScripts::Running>> SlowScripts::AllLocked() const {
  std::vector<std::shared_ptr<Running>> all;
  for (const auto& each : running_) {
    if (auto running = each.lock()) all.push_back(std::move(running));
  }
  return all;
}

}  // namespace kindred
