#include "tools/interrupt.h"

#include <signal.h>
#include <unistd.h>

#include <atomic>

namespace kindred {
namespace {

std::atomic<int> interrupted = 0;

}  // namespace

void HeedInterrupts() {
  signal(SIGPIPE, SIG_IGN);
  signal(SIGINT, [](int) {
    if (interrupted != 0) _exit(kInterrupted);  // the first may wait for a node that hangs
    interrupted = 1;
  });
}

bool IsInterrupted() { return interrupted != 0; }

}  // namespace kindred
