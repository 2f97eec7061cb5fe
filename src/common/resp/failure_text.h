// What a client is told of a failure (base/failure.h). Pure functions.
#ifndef KINDRED_RESP_FAILURE_TEXT_H_
#define KINDRED_RESP_FAILURE_TEXT_H_

#include <string>
#include <string_view>

#include "base/failure.h"

namespace kindred {

// It begins with its code word, as the texts of resp/errors.h do.
std::string FailureText(const Failure& failure);
// The same as a whole reply, in RESP2 and RESP3.
std::string FailureReply(const Failure& failure);
// For a request that writes nothing, whatever the outcome of the command that served it.
std::string RefusalText(const Failure& failure);

// A gateway such as HTTP reads a session's replies as bytes. There the value travels in front of
// its reply, as a RESP attribute.
std::string FailureAttribute(const Failure& failure);
// Removes it from `reply`. No failure if there is none.
Failure TakeFailureAttribute(std::string_view* reply);

}  // namespace kindred

#endif  // KINDRED_RESP_FAILURE_TEXT_H_
