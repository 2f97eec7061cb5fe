#include "follow/reporter.h"

#include <unistd.h>

#include <cstdio>
#include <utility>

#include "fmt/format.h"
#include "system/wall_clock.h"

namespace kindred {
namespace {

constexpr uint64_t kStateLineEveryMs = 1000;

}  // namespace

Reporter::Reporter() : is_terminal_(isatty(STDOUT_FILENO) != 0) {}

// Unlike fmt::print, fputs does not throw when the output is closed, as Ctrl-C does to a pipe.
void Reporter::Say(std::string_view line) {
  Clear();
  std::fputs(fmt::format("{}\n", line).c_str(), stdout);
  std::fflush(stdout);
}

void Reporter::BeginStep() { step_began_ms_ = SteadyTimeMs(); }

void Reporter::ShowProgress(int64_t done, int64_t all, std::string note) {
  const auto took_s = static_cast<int64_t>((SteadyTimeMs() - step_began_ms_) / 1000);
  if (took_s > 0) progress_.Show({done, all, took_s, std::move(note)});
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
