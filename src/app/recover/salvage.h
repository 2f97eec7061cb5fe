#ifndef KINDRED_RECOVER_SALVAGE_H_
#define KINDRED_RECOVER_SALVAGE_H_

// `kindred salvage DIR`: for a data directory that a server refuses because of a damaged log, or
// whose value log is damaged. Keeps all that is whole, says what is missing, and leaves the
// directory as after a crash: the node starts as a new actor, as it has forgotten writes that
// others may know of.

#include <string>

#include "absl/status/status.h"

namespace kindred {

// Prints what it has done. An error is one sentence for the user.
absl::Status RunSalvage(const std::string& dir);

}  // namespace kindred

#endif  // KINDRED_RECOVER_SALVAGE_H_
