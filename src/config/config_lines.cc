#include "config/config_lines.h"

namespace kindred {
namespace {

constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
constexpr std::string_view kSpace = " \t\v\f";

// `name = value` or `[section]`.
bool IsOwn(std::string_view line) {
  if (line.front() == '[') return true;
  const size_t name_end = line.find_first_of(" \t=");
  if (name_end == std::string_view::npos) return false;
  const size_t next = line.find_first_not_of(kSpace, name_end);
  return next != std::string_view::npos && line[next] == '=';
}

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

bool IsRedisConfig(std::string_view text, std::string_view file_name) {
  if (file_name.ends_with(".toml")) return false;
  size_t own = 0;
  size_t others = 0;
  for (const ConfigLine& line : SplitConfigLines(text)) {
    const size_t begin = line.text.find_first_not_of(kSpace);
    if (begin == std::string_view::npos || line.text[begin] == '#') continue;
    ++(IsOwn(line.text.substr(begin)) ? own : others);
  }
  return others > own;
}

}  // namespace kindred
