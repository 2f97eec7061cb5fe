#include "base/hex.h"

#include "absl/strings/escaping.h"

namespace kindred {

std::string HexEncode(std::string_view bytes) {
  return absl::BytesToHexString({bytes.data(), bytes.size()});
}

std::optional<std::string> HexDecode(std::string_view text) {
  if (text.size() % 2 != 0 || text.find_first_not_of("0123456789abcdef") != std::string_view::npos)
    return std::nullopt;
  return absl::HexStringToBytes({text.data(), text.size()});
}

}  // namespace kindred
