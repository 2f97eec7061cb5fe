#include "config/byte_size.h"

#include <limits>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/number.h"

namespace kindred {

std::optional<int64_t> ParseBytes(std::string_view text) {
  size_t digits = 0;
  while (digits < text.size() && absl::ascii_isdigit(static_cast<unsigned char>(text[digits]))) {
    ++digits;
  }
  std::optional<int64_t> number = ParseInt64(text.substr(0, digits));
  if (!number) return std::nullopt;
  std::string unit = absl::AsciiStrToLower(std::string(text.substr(digits)));
  constexpr std::pair<std::string_view, int64_t> kUnits[] = {{"", 1},
                                                             {"b", 1},
                                                             {"k", 1000},
                                                             {"kb", 1 << 10},
                                                             {"m", 1000 * 1000},
                                                             {"mb", 1 << 20},
                                                             {"g", 1000 * 1000 * 1000},
                                                             {"gb", 1 << 30}};
  for (const auto& [name, bytes] : kUnits) {
    if (unit != name) continue;
    if (*number > std::numeric_limits<int64_t>::max() / bytes) return std::nullopt;
    return *number * bytes;
  }
  return std::nullopt;
}

}  // namespace kindred
