#include "tools/progress.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "fmt/format.h"

namespace kindred {
namespace {

constexpr int64_t kBarWidth = 40;
constexpr int64_t kPercentMax = 99;
constexpr std::chrono::seconds kLineEvery(2);

int64_t PercentOf(const Progress& progress) {
  if (progress.all <= 0) return 0;
  return std::clamp<int64_t>(100 * progress.done / progress.all, 0, kPercentMax);
}

// Rounded, as it is a guess.
std::string DurationText(int64_t s) {
  if (s < 90) return fmt::format("{} s", std::max<int64_t>(s, 1));
  const int64_t minutes = (s + 30) / 60;
  return minutes < 90 ? fmt::format("{} min", minutes) : fmt::format("{} h", (minutes + 30) / 60);
}

std::string SizeText(int64_t bytes) {
  if (bytes < 1024) return fmt::format("{} B", bytes);
  auto size = static_cast<double>(bytes) / 1024;
  std::string_view units = "KMGT";
  for (; size >= 1024 && units.size() > 1; units.remove_prefix(1)) size /= 1024;
  return fmt::format("{:.1f} {}iB", size, units.front());
}

}  // namespace

std::string Counted(uint64_t count, std::string_view one, std::string_view many) {
  return fmt::format("{} {}", count, count == 1 ? one : many);
}

std::string ProgressText(const Progress& progress) {
  std::string text = fmt::format("{} %", PercentOf(progress));
  if (!progress.note.empty()) text += ", " + progress.note;
  if (progress.bytes > 0) text += ", " + SizeText(progress.bytes);
  if (progress.bytes > 0 && progress.took_s > 0)
    text += fmt::format(" at {}/s", SizeText(progress.bytes / progress.took_s));
  if (progress.done <= 0 || progress.all <= 0 || progress.took_s <= 0) return text;
  const int64_t left = std::max<int64_t>(progress.all - progress.done, 0);
  return fmt::format("{}, about {} left", text,
                     DurationText(progress.took_s * left / progress.done));
}

std::string ProgressBar(const Progress& progress) {
  const int64_t width = kBarWidth * PercentOf(progress) / 100;
  return fmt::format("[{:#<{}}{:.<{}}] {}", "", width, "", kBarWidth - width,
                     ProgressText(progress));
}

ProgressLine::ProgressLine()
    : is_terminal_(isatty(STDOUT_FILENO) != 0), next_line_(Clock::now() + kLineEvery) {}

void ProgressLine::Show(const Progress& progress) {
  if (progress.all <= 0) return;
  if (is_terminal_) {
    // A line that wraps could not be drawn anew.
    winsize window{};
    ioctl(STDOUT_FILENO, TIOCGWINSZ, &window);
    const size_t width = window.ws_col > 0 ? window.ws_col - 1 : SIZE_MAX;
    const std::string bar = ProgressBar(progress);
    fmt::print("\r{}\x1b[K", bar.size() <= width ? bar : ProgressText(progress).substr(0, width));
    is_shown_ = true;
  } else if (Clock::now() >= next_line_) {
    next_line_ = Clock::now() + kLineEvery;
    fmt::print("{}\n", ProgressText(progress));
  }
  std::fflush(stdout);
}

void ProgressLine::Clear() {
  if (!is_shown_) return;
  is_shown_ = false;
  fmt::print("\r\x1b[K");
  std::fflush(stdout);
}

}  // namespace kindred
