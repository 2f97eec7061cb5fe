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

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "import/target.h"
#include "rdb/byte_source.h"

namespace kindred {

struct LoadSummary {
  uint64_t bytes = 0;        // read so far
  uint64_t total_bytes = 0;  // 0: not known, as in LoadRdb
  uint64_t keys = 0;
  uint64_t expired_keys = 0;  // these and the skipped ones do not count as `keys`
  uint64_t skipped_keys = 0;
  uint64_t libraries = 0;                  // of functions
  uint64_t commands = 0;                   // of an AOF
  std::map<std::string, std::string> aux;  // the first 64 auxiliary fields, such as "repl-id"
};

// Each function may be empty.
struct LoadOptions {
  // Keys of a module's type, or of another that Kindred lacks, are left out.
  bool skip_unknown = false;
  uint64_t bytes_per_s = 0;  // of the input; 0: no limit
  // Both are called at least once for each 64 KiB of input.
  std::function<bool()> is_cancelled;
  std::function<void(const LoadSummary&)> on_progress;
  // A sentence about something that was left out.
  std::function<void(std::string_view)> on_warning;
  // LoadRdb only: the expiry time to write for that of a key or a hash field, both in Unix
  // milliseconds. What has expired by the result is left out.
  std::function<uint64_t(uint64_t)> map_expiry;
};

// Consumes exactly one RDB, from its signature to its checksum. All writes are acknowledged when it
// returns, and the target may have any database selected.
absl::StatusOr<LoadSummary> LoadRdb(ByteSource& source, ImportTarget& target,
                                    const LoadOptions& options);

// `path` is an RDB file, an AOF with or without an RDB preamble, the manifest of a multi-part AOF,
// or the folder that holds that manifest.
absl::StatusOr<LoadSummary> LoadPath(const std::string& path, ImportTarget& target,
                                     const LoadOptions& options);

// "12 keys, 1 function library and 30 commands"
std::string LoadedText(const LoadSummary& summary);

}  // namespace kindred

#endif  // KINDRED_IMPORT_LOAD_H_
