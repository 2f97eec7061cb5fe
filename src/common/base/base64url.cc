#include "base/base64url.h"

#include "absl/strings/escaping.h"

namespace kindred {

std::string Base64UrlEncode(std::string_view bytes) {
  return absl::WebSafeBase64Escape({bytes.data(), bytes.size()});
}

// Abseil also accepts padding, blanks and stray bits.
std::optional<std::string> Base64UrlDecode(std::string_view text) {
  std::string bytes;
  if (!absl::WebSafeBase64Unescape({text.data(), text.size()}, &bytes) ||
      Base64UrlEncode(bytes) != text)
    return std::nullopt;
  return bytes;
}

}  // namespace kindred
