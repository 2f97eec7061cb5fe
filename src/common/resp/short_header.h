#ifndef KINDRED_RESP_SHORT_HEADER_H_
#define KINDRED_RESP_SHORT_HEADER_H_

// The headers that nearly all commands are made of, as in "*2\r\n" and "$5\r\n", read in one go.

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace kindred {

inline constexpr size_t kShortHeaderBytesMax = 9;  // six digits

struct ShortHeader {
  size_t number = 0;
  size_t bytes = 0;  // with the end of its line; 0: what stands there is none, or not all of it
};

// Reads `kind`, a number of at most six digits without zeros in front, CR, and whatever byte
// follows that, at the front of `input`.
inline ShortHeader ReadShortHeader(std::string_view input, char kind) {
  constexpr size_t kLineEndBytes = 2;
  if (input.size() < 2 || input[0] != kind) return {};
  ShortHeader header;
  const size_t stop = std::min(input.size(), kShortHeaderBytesMax) - 1;
  for (size_t i = 1; i < stop; ++i) {
    const char c = input[i];
    if (c == '\r') {
      const bool is_number = i > 1 && (i == 2 || input[1] != '0');
      return is_number ? ShortHeader{header.number, i + kLineEndBytes} : ShortHeader{};
    }
    if (c < '0' || c > '9') return {};
    header.number = header.number * 10 + static_cast<size_t>(c - '0');
  }
  return {};
}

}  // namespace kindred

#endif  // KINDRED_RESP_SHORT_HEADER_H_
