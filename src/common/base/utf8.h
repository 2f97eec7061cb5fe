#ifndef KINDRED_BASE_UTF8_H_
#define KINDRED_BASE_UTF8_H_

// UTF-8, without overlong forms and surrogates. Pure functions over utf8proc's.

#include <utf8proc.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace kindred {

struct Utf8Character {
  char32_t code = 0;
  std::string_view bytes;

  // The one with which `text` begins. A byte that begins none is U+FFFD. REQUIRES: !text.empty()
  static Utf8Character FirstOf(std::string_view text) {
    const auto* const first = reinterpret_cast<const uint8_t*>(text.data());
    int32_t found = *first;
    const ptrdiff_t size = found < 0x80 ? 1 : utf8proc_iterate(first, std::ssize(text), &found);
    if (size < 0) return {U'\uFFFD', text.substr(0, 1)};
    return {static_cast<char32_t>(found), text.substr(0, size)};
  }

  bool is_valid() const { return code < 0x80 || bytes.size() > 1; }
};

// The offset of the first byte that is not UTF-8, or npos.
inline size_t FindInvalidUtf8(std::string_view text) {
  for (size_t at = 0; at < text.size();) {
    const Utf8Character character = Utf8Character::FirstOf(text.substr(at));
    if (!character.is_valid()) return at;
    at += character.bytes.size();
  }
  return std::string_view::npos;
}

inline bool IsUtf8(std::string_view text) {
  return FindInvalidUtf8(text) == std::string_view::npos;
}

inline std::string EncodeUtf8(int32_t code) {
  uint8_t bytes[4];
  return {bytes, bytes + utf8proc_encode_char(code, bytes)};
}

}  // namespace kindred

#endif  // KINDRED_BASE_UTF8_H_
