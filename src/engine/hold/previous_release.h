// Holds while a member runs release 0.4.0. It knows a HoldAsk only without its extension, as the
// hold of a script, and has other messages for the other scopes:
//
//   kFlush     Flush::begins_hold, answered with Flushed
//   kTopology  Freeze::pauses, answered with Frozen
//   kSwap      Freeze::drains and Freeze::resumes. This release sends a script's hold instead.
//   a pause    a question of CLIENT (session/member_questions.h)
//
// The first three are answered only when the node has drained. No such hold has a decision, so it
// just ends when it lapses.
#ifndef KINDRED_HOLD_PREVIOUS_RELEASE_H_
#define KINDRED_HOLD_PREVIOUS_RELEASE_H_

#include <cstdint>

#include "loop/rounds.h"
#include "message/hold_messages.h"

namespace kindred {

inline bool HasPreviousRelease(const ClusterView& view) {
  return !view.is_alone() && view.peer_version() < kHoldScopesVersion;
}

// It comes after the holds of all scripts, so it waits for them.
inline constexpr uint64_t kNameOfPreviousSwap = UINT64_MAX;

// The message that all members understand. A pause then stays at this node.
Message FormOf(const HoldAsk& ask, const ClusterView& view);
// See Holder::Ask. `form` is a Flush or a Freeze.
void AskInPreviousForm(Rounds& rounds, const Message& form, Round<HoldTell> round,
                       const Turn& turn);

}  // namespace kindred

#endif  // KINDRED_HOLD_PREVIOUS_RELEASE_H_
