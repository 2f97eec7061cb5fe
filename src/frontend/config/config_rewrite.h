#ifndef KINDRED_CONFIG_CONFIG_REWRITE_H_
#define KINDRED_CONFIG_CONFIG_REWRITE_H_

// CONFIG REWRITE: a configuration file brought up to date. What its user wrote stays as it is, line
// by line, comments included, except for values that have changed; an option that is not in the
// file and has another value than its default is added at the end. The file keeps its format.
// Kindred's own becomes strict TOML: bare words get quotes, and repeated options one line.
//
// A pure function where no other file is included.

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "config/config.h"

namespace kindred {

// REQUIRES: Config::LoadText takes `text`. InvalidArgument: TOML cannot hold a value.
absl::StatusOr<std::string> RewriteConfig(std::string_view text, const std::string& path,
                                          const Config& config);

}  // namespace kindred

#endif  // KINDRED_CONFIG_CONFIG_REWRITE_H_
