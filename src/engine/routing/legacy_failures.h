// A node of 0.3.0 tells a failure by text alone while it is unsure of its peer's version
// (message/message_version.h). These functions translate at the link, and are the only ones that
// read such a text. Their wording is that release's, whatever clients are told now.
//
// Pure functions.
#ifndef KINDRED_ROUTING_LEGACY_FAILURES_H_
#define KINDRED_ROUTING_LEGACY_FAILURES_H_

#include <string_view>

#include "base/failure.h"
#include "message/forward_messages.h"
#include "message/topology_messages.h"

namespace kindred {

// No failure if the commands have run.
Failure FailureOfLegacyAnswer(const Forwarded& answer);

// Of JoinTell::error.
ChangeFailure ChangeFailureOfLegacyText(std::string_view text);

}  // namespace kindred

#endif  // KINDRED_ROUTING_LEGACY_FAILURES_H_
