#include "config/config_lines.h"

namespace kindred {
namespace {

constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

}  // namespace

std::vector<ConfigLine> SplitConfigLines(std::string_view text) {
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  std::vector<ConfigLine> lines;
  while (!text.empty()) {
    const size_t size = std::min(text.find_first_of("\r\n"), text.size());
    const size_t end = text.substr(size).starts_with("\r\n") ? 2 : size < text.size() ? 1 : 0;
    lines.push_back({text.substr(0, size), text.substr(size, end)});
    text.remove_prefix(size + end);
  }
  return lines;
}

std::optional<std::string> WhyNoConfig(std::string_view text) {
  if (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF")) {
    return "it is in UTF-16: save it as UTF-8";
  }
  if (text.find('\0') == std::string_view::npos) return std::nullopt;
  return "it has zero bytes, so it is in UTF-16, or no text at all: save it as UTF-8";
}

}  // namespace kindred
