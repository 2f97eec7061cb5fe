#include "tools/interrupt.h"

#include <signal.h>
#include <unistd.h>

#include <atomic>
#include <string>

#include "fmt/format.h"

namespace kindred {
namespace {

constexpr int kTerminated = 143;
constexpr unsigned kTerminationGraceS = 20;  // Kubernetes gives 30

std::atomic<int> interrupted = 0;  // the exit code

}  // namespace

void HeedInterrupts() {
  signal(SIGPIPE, SIG_IGN);
  signal(SIGINT, [](int) {
    if (interrupted != 0) _exit(kInterrupted);  // the first may wait for a node that hangs
    interrupted = kInterrupted;
  });
}

// Process 1 ignores the signals that it has no handler for.
void HeedTermination() {
  signal(SIGALRM, [](int) { _exit(kTerminated); });
  signal(SIGTERM, [](int) {
    if (interrupted.exchange(kTerminated) != kTerminated) alarm(kTerminationGraceS);
  });
}

int InterruptedExitCode() { return interrupted; }

bool IsInterrupted() { return interrupted != 0; }

int ReportFailure(const absl::Status& error) {
  fmt::print(stderr, "kindred: {}\n", std::string(error.message()));
  return absl::IsCancelled(error) ? kInterrupted : 1;
}

}  // namespace kindred
