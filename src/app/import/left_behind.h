// The users and settings that an application needs, and that no copy of the data carries over.
// One thread.
#ifndef KINDRED_IMPORT_LEFT_BEHIND_H_
#define KINDRED_IMPORT_LEFT_BEHIND_H_

#include <string>
#include <vector>

#include "import/retrying_client.h"

namespace kindred {

// A line for each that differs in the target, with the command that sets it there.
absl::StatusOr<std::vector<std::string>> NameWhatIsLeftBehind(RetryingClient& source,
                                                              RetryingClient& target);

}  // namespace kindred

#endif  // KINDRED_IMPORT_LEFT_BEHIND_H_
