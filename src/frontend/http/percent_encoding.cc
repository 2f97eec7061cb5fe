#include "http/percent_encoding.h"

#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "base/hex.h"
#include "fmt/format.h"

namespace kindred {

std::string PercentEncode(std::string_view bytes) {
  std::string text;
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (absl::ascii_isalnum(byte) || std::string_view("-._~:").find(c) != std::string_view::npos) {
      text += c;
    } else {
      text += fmt::format("%{:02X}", byte);
    }
  }
  return text;
}

std::optional<std::string> PercentDecode(std::string_view text) {
  std::string bytes;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      bytes += text[i];
      continue;
    }
    const auto byte = HexDecode(absl::AsciiStrToLower(std::string(text.substr(i + 1, 2))));
    if (!byte || byte->empty()) return std::nullopt;
    bytes += *byte;
    i += 2;
  }
  return bytes;
}

std::optional<HttpFields> ParseQuery(std::string_view query) {
  std::string spaced(query);
  std::ranges::replace(spaced, '+', ' ');
  const std::vector<std::string> parameters = absl::StrSplit(spaced, '&', absl::SkipEmpty());
  HttpFields fields;
  std::set<std::string> names;
  for (const std::string_view parameter : parameters) {
    const size_t equals = std::min(parameter.find('='), parameter.size());
    auto name = PercentDecode(parameter.substr(0, equals));
    auto value = PercentDecode(parameter.substr(std::min(equals + 1, parameter.size())));
    if (!name || !value || !names.insert(*name).second) return std::nullopt;
    fields.emplace_back(*std::move(name), *std::move(value));
  }
  return fields;
}

}  // namespace kindred
