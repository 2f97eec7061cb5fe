// Sizes as the configuration has them. Pure.
#ifndef KINDRED_CONFIG_BYTE_SIZE_H_
#define KINDRED_CONFIG_BYTE_SIZE_H_

#include <cstdint>
#include <optional>
#include <string_view>

namespace kindred {

// Redis's sizes: digits and one of b, k, kb, m, mb, g, gb in any case; a "k" is 1000 and a "kb"
// 1024 bytes.
std::optional<int64_t> ParseBytes(std::string_view text);

}  // namespace kindred

#endif  // KINDRED_CONFIG_BYTE_SIZE_H_
