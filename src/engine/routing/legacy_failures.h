// 0.2.0 tells a failure to its peers by text alone. These functions translate at the link, and are
// the only ones that read such a text. Their wording is that release's, whatever clients are told
// now.
//
// Pure functions.
#ifndef KINDRED_ROUTING_LEGACY_FAILURES_H_
#define KINDRED_ROUTING_LEGACY_FAILURES_H_

#include <string>
#include <string_view>

#include "base/failure.h"
#include "message/forward_messages.h"
#include "message/topology_messages.h"

namespace kindred {

// No failure if the commands have run.
Failure FailureOfLegacyAnswer(const Forwarded& answer);
// Forwarded::reply for Outcome::kNotHere.
std::string LegacyReturnText(const Failure& failure);

// Of JoinTell::error.
ChangeFailure ChangeFailureOfLegacyText(std::string_view text);

}  // namespace kindred

#endif  // KINDRED_ROUTING_LEGACY_FAILURES_H_
