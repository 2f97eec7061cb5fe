#ifndef KINDRED_CONFIG_TOML_FILE_H_
#define KINDRED_CONFIG_TOML_FILE_H_

// Kindred's own configuration format: TOML 1.0 without tables, parsed by toml++. A file may also
// have
//
//   - a single word without quotes as a value: 64mb, yes, [::1]:7201;
//   - the same option several times.
//
// That is why toml++ is given one entry at a time. Pure functions.

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "config/config_lines.h"

namespace kindred {

// `name = value`, or a line with nothing but space and a comment.
struct TomlEntry {
  size_t first_line = 0;  // from 0
  size_t line_count = 1;
  std::string name;      // Empty if the line sets nothing. It need not be that of an option.
  std::string value;     // As Config::Set takes it.
  std::string comment;   // After the value, from its "#" on.
  bool is_bare = false;  // The value is a word that TOML refuses, or takes for other than text.
};

// Each line belongs to one entry. InvalidArgument: "<line number>: <sentence>".
absl::StatusOr<std::vector<TomlEntry>> ParseToml(std::span<const ConfigLine> lines);

// `text` as a basic string. REQUIRES: IsUtf8(text)
std::string TomlString(std::string_view text);

}  // namespace kindred

#endif  // KINDRED_CONFIG_TOML_FILE_H_
