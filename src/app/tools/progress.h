#ifndef KINDRED_TOOLS_PROGRESS_H_
#define KINDRED_TOOLS_PROGRESS_H_

// How far something is that takes its time: on a terminal one line with a bar, which is drawn anew;
// else a line now and then, for a log. One thread.

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace kindred {

struct Progress {
  int64_t done = 0;
  int64_t all = 0;     // 0: not known yet
  int64_t took_s = 0;  // so long it took to get here; the rate so far says how much is left
  std::string note = {};
  int64_t bytes = 0;  // that were moved in that time; 0: they are not shown
};

// "1 key", "12 keys"
std::string Counted(uint64_t count, std::string_view one, std::string_view many);

// "25 %, 12 keys, 3.0 MiB at 307.2 KiB/s, about 30 s left". What is under way is never at 100 %.
std::string ProgressText(const Progress& progress);
// The same behind a bar of 40 places.
std::string ProgressBar(const Progress& progress);

class ProgressLine {
 public:
  ProgressLine();

  void Show(const Progress& progress);
  // The line is free for something else.
  void Clear();

 private:
  using Clock = std::chrono::steady_clock;
  const bool is_terminal_;
  bool is_shown_ = false;
  Clock::time_point next_line_;
};

}  // namespace kindred

#endif  // KINDRED_TOOLS_PROGRESS_H_
