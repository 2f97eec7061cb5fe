#ifndef KINDRED_TOOLS_INTERRUPT_H_
#define KINDRED_TOOLS_INTERRUPT_H_

// Ctrl-C, for a tool that watches what nodes do by themselves: it ends the watching, with a last
// word.
//
// The main thread; any thread may ask.

#include "absl/status/status.h"

namespace kindred {

inline constexpr int kInterrupted = 130;  // the exit code, as shells have it

// From now on. A node that hangs up is no signal either, but an error, which is told.
void HeedInterrupts();
// SIGTERM then interrupts, too. If the tool has not ended some seconds later, the process exits.
void HeedTermination();
bool IsInterrupted();
// 130 after Ctrl-C, and 143 after SIGTERM.
int InterruptedExitCode();

// Prints the error that ends a tool. Returns the exit code: kInterrupted if it is Cancelled,
// else 1.
int ReportFailure(const absl::Status& error);

}  // namespace kindred

#endif  // KINDRED_TOOLS_INTERRUPT_H_
