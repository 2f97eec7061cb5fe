#include "follow/stop_requests.h"

#include <atomic>
#include <csignal>
#include <cstdlib>

#include "tools/interrupt.h"

namespace kindred {
namespace {

std::atomic<int> stop_requests{0};

}  // namespace

void CountStopRequests() {
  std::signal(SIGPIPE, SIG_IGN);
  for (const int number : {SIGINT, SIGTERM}) {
    std::signal(number, [](int which) {
      if (stop_requests.fetch_add(which == SIGINT ? 1 : 2) >= 2) std::_Exit(kInterrupted);
    });
  }
}

int StopRequests() { return stop_requests; }

}  // namespace kindred
