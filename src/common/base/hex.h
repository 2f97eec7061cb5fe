#ifndef KINDRED_BASE_HEX_H_
#define KINDRED_BASE_HEX_H_

// Lower-case hexadecimal, as in node ids. Pure functions over Abseil's, which take no
// std::string_view on Debian 12.

#include <optional>
#include <string>
#include <string_view>

namespace kindred {

std::string HexEncode(std::string_view bytes);

// nullopt for an odd length and for anything but 0-9 and a-f.
std::optional<std::string> HexDecode(std::string_view text);

}  // namespace kindred

#endif  // KINDRED_BASE_HEX_H_
