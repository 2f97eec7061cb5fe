#ifndef KINDRED_CONFIG_SERVER_FLAGS_H_
#define KINDRED_CONFIG_SERVER_FLAGS_H_

// The words behind `kindred server`, which are those that redis-server takes, and a few more forms:
//
//   [ FILE | "-" | "--config" FILE ] { "--" name { word } | "--" name "=" word }
//
// A file comes first and flags after it, in their order; the last one holds. "-" is standard input.
//
// Pure functions, but for the files that Apply reads.

#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "config/config.h"

namespace kindred {

struct ServerFlags {
  std::string config_file;                         // Empty: there is none.
  std::vector<std::vector<std::string>> settings;  // Each a name and its words.
};

// InvalidArgument with one sentence.
absl::StatusOr<ServerFlags> ParseServerFlags(std::span<const std::string> words);

// The configuration that they make, checked.
absl::StatusOr<Config> ConfigOf(const ServerFlags& flags);

}  // namespace kindred

#endif  // KINDRED_CONFIG_SERVER_FLAGS_H_
