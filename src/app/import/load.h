// Loads Redis's files into a cluster, in bounded memory. Keys of the same names are replaced, and
// other keys stay, so a load that was interrupted can be run again. Nothing is printed.
//
// Errors are sentences for the user, with the offset and what was loaded. DataLoss: the input is
// truncated or damaged. Unimplemented: it has a type that Kindred lacks. Cancelled: `is_cancelled`
// said so. Errors of the source and of the target keep their codes.
//
// All runs on the calling thread.
#ifndef KINDRED_IMPORT_LOAD_H_
#define KINDRED_IMPORT_LOAD_H_

#include <string>

#include "absl/status/statusor.h"
#include "import/load_options.h"
#include "import/retrying_client.h"
#include "rdb/byte_source.h"

namespace kindred {

// Consumes exactly one RDB, from its signature to its checksum. All writes are acknowledged when it
// returns, and the target may have any database selected.
absl::StatusOr<LoadSummary> LoadRdb(ByteSource& source, RetryingClient& target,
                                    const LoadOptions& options);

// `path` is an RDB file, an AOF with or without an RDB preamble, the manifest of a multi-part AOF,
// or the folder that holds that manifest. A file may be compressed with gzip. "-" is standard
// input.
absl::StatusOr<LoadSummary> LoadPath(const std::string& path, RetryingClient& target,
                                     const LoadOptions& options);

// "12 keys, 1 function library and 30 commands"
std::string LoadedText(const LoadSummary& summary);

}  // namespace kindred

#endif  // KINDRED_IMPORT_LOAD_H_
