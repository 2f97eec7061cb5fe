#include "mirror/lag_display.h"

#include <algorithm>
#include <chrono>
#include <string>

#include "fmt/format.h"
#include "system/wall_clock.h"

namespace kindred {
namespace {

constexpr std::chrono::milliseconds kDrawLagEvery(100);
constexpr uint64_t kEstimateAgeMsMax = 2000;  // An export that waits for a server makes none.

// Rounded up, so that the line of an idle export stands still.
std::string SecondsSince(uint64_t time_ms) {
  const uint64_t tenths = (SteadyTimeMs() - time_ms) / 100 + 1;
  return fmt::format("{}.{} s", tenths / 10, tenths % 10);
}

}  // namespace

LagDisplay::LagDisplay()
    : thread_([this](const std::stop_token& stop) {
        for (; !stop.stop_requested(); std::this_thread::sleep_for(kDrawLagEvery)) Draw();
      }) {}

void LagDisplay::Say(std::string_view line) {
  const std::lock_guard lock(mutex_);
  reporter_.Say(line);
}

void LagDisplay::BeginPass() {
  const std::lock_guard lock(mutex_);
  reporter_.BeginStep();
}

void LagDisplay::Show(const ExportLag& lag) {
  const std::lock_guard lock(mutex_);
  // What an earlier connection has missed is still missing until the pass ends.
  ExportLag shown = lag;
  if (lag.scanned_keys.has_value())
    shown.current_ms = std::min(lag.current_ms, lag_.value_or(lag).current_ms);
  lag_ = shown;
  shown_ms_ = SteadyTimeMs();
}

void LagDisplay::Hide() {
  const std::lock_guard lock(mutex_);
  lag_.reset();
  reporter_.Clear();
}

void LagDisplay::Draw() {
  const std::lock_guard lock(mutex_);
  if (!lag_.has_value()) return;
  const ExportLag& lag = *lag_;
  std::string line = "lag: " + SecondsSince(lag.current_ms);
  if (lag.large_keys_ms.has_value()) line += ", of large keys: " + SecondsSince(*lag.large_keys_ms);
  if (!lag.switch_over.empty() && SteadyTimeMs() < shown_ms_ + kEstimateAgeMsMax)
    line += "; a switch-over would take " + lag.switch_over;
  if (!lag.scanned_keys.has_value()) return reporter_.ShowState(line);
  reporter_.ShowProgress(*lag.scanned_keys, lag.total_keys,
                         fmt::format("{} of {} keys, {}", *lag.scanned_keys, lag.total_keys, line),
                         lag.scanned_bytes);
}

}  // namespace kindred
