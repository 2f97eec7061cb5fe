#ifndef KINDRED_BASE_LZF_H_
#define KINDRED_BASE_LZF_H_

// LZF, in which Redis compresses long strings where they are stored or dumped. Only the way back:
// what we write ourselves is not compressed. A plain value.
//
//   compressed := piece*
//   piece      := n:u8 (n+1)*octet             n < 32: octets as they stand
//               | a:u8 [more:u8] b:u8          a copy of what came before: len = a >> 5, plus
//                                              `more`, which is there if that is 7; len + 2 octets
//                                              from (a & 31) * 256 + b + 1 back

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace kindred {

// Takes its input in parts of any size. It keeps 8 KiB, and what the last part stands for.
class LzfDecoder {
 public:
  explicit LzfDecoder(size_t plain_bytes) : left_(plain_bytes) {}

  // The next plain bytes, valid until the next call. Nothing: the input is malformed or too long.
  std::optional<std::string_view> Feed(std::string_view compressed);
  // The input has stood for exactly `plain_bytes`.
  bool IsComplete() const { return left_ == 0 && unfinished_.empty(); }

 private:
  size_t left_;
  std::string unfinished_;  // the beginning of a piece
  std::string plain_;
};

}  // namespace kindred

#endif  // KINDRED_BASE_LZF_H_
