#include "tools/reporter.h"

#include <unistd.h>

#include <cstdio>
#include <utility>

#include "fmt/format.h"
#include "system/wall_clock.h"

namespace kindred {
namespace {

constexpr uint64_t kStateLineEveryMs = 1000;
constexpr uint64_t kRedrawEveryMs = 100;

}  // namespace

Reporter::Reporter() : is_terminal_(isatty(STDOUT_FILENO) != 0), step_began_ms_(SteadyTimeMs()) {}

// Unlike fmt::print, fputs does not throw when the output is closed, as Ctrl-C does to a pipe.
void Reporter::Say(std::string_view line) {
  Clear();
  std::fputs(fmt::format("{}\n", line).c_str(), stdout);
  std::fflush(stdout);
}

void Reporter::Warn(std::string_view sentence) {
  Clear();
  std::fputs(fmt::format("kindred: {}\n", sentence).c_str(), stderr);
}

void Reporter::BeginStep() { step_began_ms_ = SteadyTimeMs(); }

void Reporter::ShowProgress(uint64_t done, uint64_t all, std::string note, uint64_t bytes) {
  const uint64_t now_ms = SteadyTimeMs();
  if (now_ms < progress_shown_ms_ + kRedrawEveryMs) return;
  progress_shown_ms_ = now_ms;
  progress_.Show({static_cast<int64_t>(done), static_cast<int64_t>(all),
                  static_cast<int64_t>((now_ms - step_began_ms_ + 500) / 1000), std::move(note),
                  static_cast<int64_t>(bytes)});
}

void Reporter::ShowState(const std::string& line) {
  if (line == state_ || (!is_terminal_ && SteadyTimeMs() < state_shown_ms_ + kStateLineEveryMs))
    return;
  Clear();
  state_ = line;
  state_shown_ms_ = SteadyTimeMs();
  std::fputs((is_terminal_ ? line : line + "\n").c_str(), stdout);
  std::fflush(stdout);
}

void Reporter::Clear() {
  progress_.Clear();
  if (is_terminal_ && !state_.empty()) std::fputs("\r\x1b[K", stdout);
  state_.clear();
  std::fflush(stdout);
}

}  // namespace kindred
