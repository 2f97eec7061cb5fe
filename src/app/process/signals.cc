#include "process/signals.h"

#include <ctime>
#include <utility>

namespace kindred {

Signals::Signals(std::function<void()> on_hangup) : on_hangup_(std::move(on_hangup)) {
  sigemptyset(&signals_);
  sigaddset(&signals_, SIGTERM);
  sigaddset(&signals_, SIGINT);
  sigaddset(&signals_, SIGHUP);
  pthread_sigmask(SIG_BLOCK, &signals_, nullptr);
  signal(SIGPIPE, SIG_IGN);
}

bool Signals::Wait(std::chrono::milliseconds timeout) {
  const timespec wait{0, std::chrono::nanoseconds(timeout).count()};
  const int signal = sigtimedwait(&signals_, nullptr, &wait);
  if (signal == SIGHUP) {
    on_hangup_();
  } else if (signal > 0) {
    told_to_end_ = true;
  }
  return told_to_end_;
}

}  // namespace kindred
