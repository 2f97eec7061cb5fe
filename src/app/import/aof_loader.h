// Loads an AOF in four steps: it is surveyed, its keys are deleted from the target, it is replayed
// with its expiry times held, and those are released. A command such as INCR cannot be repeated
// after an unknown outcome, so the load then starts over, up to ten times. One thread.
#ifndef KINDRED_IMPORT_AOF_LOADER_H_
#define KINDRED_IMPORT_AOF_LOADER_H_

#include <vector>

#include "import/input_file.h"
#include "import/load_options.h"
#include "import/retrying_client.h"

namespace kindred {

absl::Status LoadAof(std::vector<InputFile> files, RetryingClient& target,
                     const LoadOptions& options, LoadSummary& summary);

}  // namespace kindred

#endif  // KINDRED_IMPORT_AOF_LOADER_H_
