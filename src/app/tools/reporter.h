#ifndef KINDRED_TOOLS_REPORTER_H_
#define KINDRED_TOOLS_REPORTER_H_

// What a tool that moves data prints. On a terminal, progress and lag are one line that is redrawn;
// elsewhere they are a line now and then. The main thread.

#include <cstdint>
#include <string>
#include <string_view>

#include "tools/progress.h"

namespace kindred {

class Reporter {
 public:
  Reporter();

  void Say(std::string_view line);
  void Warn(std::string_view sentence);  // on standard error
  // The rate and the time left are estimated from the time since BeginStep.
  void BeginStep();
  void ShowProgress(uint64_t done, uint64_t all, std::string note, uint64_t bytes = 0);
  void ShowState(const std::string& line);
  void Clear();

 private:
  const bool is_terminal_;
  ProgressLine progress_;
  uint64_t step_began_ms_;
  uint64_t progress_shown_ms_ = 0;
  std::string state_;  // as last shown
  uint64_t state_shown_ms_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_TOOLS_REPORTER_H_
