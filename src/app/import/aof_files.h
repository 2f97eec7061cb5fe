// The files of an AOF, and the commands in them.
//
//   file     := [RDB] (command | "#" annotation CRLF)*          commands as RESP arrays
//   manifest := (("file" name | "type" ("b" | "i" | "h") | word word)* LF)*
//
// A manifest names a base file, incremental files in their order, and history, which is ignored.
// One thread.
#ifndef KINDRED_IMPORT_AOF_FILES_H_
#define KINDRED_IMPORT_AOF_FILES_H_

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "import/input_file.h"

namespace kindred {

// The names of the files to load, in order.
absl::StatusOr<std::vector<std::string>> ParseAofManifest(std::string_view text);

// `path` is a file, a manifest, or a folder with one manifest.
absl::StatusOr<std::vector<InputFile>> OpenImportFiles(const std::string& path);

inline bool BeginsLikeRdb(std::string_view bytes) {
  return bytes.starts_with("REDIS") || bytes.starts_with("VALKEY");
}
inline bool BeginsLikeCommands(std::string_view bytes) {
  return bytes.starts_with('*') || bytes.starts_with('#');
}

struct AofEnd {
  uint64_t offset = 0;  // behind the last whole command or transaction
  absl::Status status;  // DataLoss: the rest is truncated or damaged
  bool is_truncated = false;
};

// Reads from `source`, which is at `offset`, up to its end or to `limit`. `on_command` gets each
// command but MULTI and EXEC, also those of a transaction that turns out to be incomplete.
// `original_names` is as in LoadOptions.
using OnAofCommand =
    absl::FunctionRef<absl::Status(std::span<const std::string_view> words, uint64_t offset)>;
AofEnd ReadAofCommands(ByteSource& source, uint64_t offset, uint64_t limit, OnAofCommand on_command,
                       const std::map<std::string, std::string>& original_names = {});

}  // namespace kindred

#endif  // KINDRED_IMPORT_AOF_FILES_H_
