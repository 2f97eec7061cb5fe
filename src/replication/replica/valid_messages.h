// What a message from a peer has to look like beyond decoding: its record keys name slots and
// databases that exist, and its writes make records. No node sends one that fails, so the link that
// brings it is closed, and the handlers rely on what is checked here. What depends on the state of
// the receiver (vnodes, epochs, clocks, open requests) is for the handlers to check.
//
// Pure functions, any thread.
#ifndef KINDRED_REPLICA_VALID_MESSAGES_H_
#define KINDRED_REPLICA_VALID_MESSAGES_H_

#include "message/message.h"
#include "message/record_messages.h"

namespace kindred {

bool IsValidMessage(const Message& message);
bool IsValidWrite(const Guarded& write);

// For an undecided group, which must have only whole values.
bool IsValidKeptGroup(const Guarded& group);
// The same, but its changes may be deltas.
bool HasValidItems(const Guarded& group);

}  // namespace kindred

#endif  // KINDRED_REPLICA_VALID_MESSAGES_H_
