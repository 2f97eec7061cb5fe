#ifndef KINDRED_PROCESS_BACKGROUND_H_
#define KINDRED_PROCESS_BACKGROUND_H_

// `daemonize` and `pidfile`. The process that the user has started ends when the one in the
// background serves clients, so that what comes next in a script finds them served; where it fails
// the user gets its sentence and its exit code, as if it had stayed in the foreground.
//
// The main thread.

#include <string>

#include "absl/status/status.h"
#include "config/config.h"

namespace kindred {

class Background {
 public:
  Background() = default;
  ~Background();
  Background(const Background&) = delete;
  Background& operator=(const Background&) = delete;

  // daemonize, unless a service manager has started the process and counts on it (supervised).
  static bool IsWanted(const Config& config);

  // Returns in a new process only. REQUIRES: no other thread runs yet
  absl::Status Enter();

  // Clients are served: lets the first process end, and the terminal go. `pid_file` may be empty;
  // it is removed at the end. False: it cannot be written.
  bool Ready(const std::string& pid_file);

 private:
  int first_process_ = -1;  // a pipe to it; -1: this one stays in the foreground
  std::string pid_file_;
};

}  // namespace kindred

#endif  // KINDRED_PROCESS_BACKGROUND_H_
