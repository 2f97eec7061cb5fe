#ifndef KINDRED_PROCESS_SIGNALS_H_
#define KINDRED_PROCESS_SIGNALS_H_

// The signals that the process heeds. SIGTERM and SIGINT say that this is the end; SIGHUP, that
// files may have been replaced under it.
//
// The main thread, which waits for them, and looks in between at what it has to do.

#include <signal.h>

#include <chrono>
#include <functional>

namespace kindred {

class Signals {
 public:
  // Blocks them in this thread and in those that it starts from now on, so that they come to Wait.
  // `on_hangup` runs there, too.
  explicit Signals(std::function<void()> on_hangup);

  // Waits until one comes, but no longer than this. True: the process is to end.
  // REQUIRES: less than a second
  bool Wait(std::chrono::milliseconds timeout);
  // As Wait has said last.
  bool told_to_end() const { return told_to_end_; }

 private:
  const std::function<void()> on_hangup_;
  sigset_t signals_;
  bool told_to_end_ = false;
};

}  // namespace kindred

#endif  // KINDRED_PROCESS_SIGNALS_H_
