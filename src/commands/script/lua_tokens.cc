#include "script/lua_tokens.h"

#include <algorithm>
#include <cstddef>
#include <string>

#include "absl/strings/ascii.h"

namespace kindred {
namespace {

bool IsOfWord(char c) { return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_'; }

size_t LineLength(std::string_view text) {
  return std::min(text.find_first_of("\r\n"), text.size());
}

// Of [[...]] or [==[...]==] at the beginning; 0: there is none.
size_t BracketsLength(std::string_view text) {
  const size_t second = text.find_first_not_of('=', 1);
  if (!text.starts_with('[') || second == std::string_view::npos || text[second] != '[') return 0;
  const std::string close = "]" + std::string(second - 1, '=') + "]";
  const size_t end = text.find(close, second);
  return end == std::string_view::npos ? text.size() : end + close.size();
}

size_t CommentLength(std::string_view text) {
  const size_t brackets = BracketsLength(text.substr(2));
  return brackets != 0 ? 2 + brackets : LineLength(text);
}

size_t QuotesLength(std::string_view text) {
  size_t end = 1;
  while (end < text.size() && text[end] != text.front()) end += text[end] == '\\' ? 2 : 1;
  return std::min(end + 1, text.size());
}

size_t TokenLength(std::string_view text) {
  if (IsLuaWord(text)) {
    return static_cast<size_t>(std::ranges::find_if_not(text, IsOfWord) - text.begin());
  }
  if (text.front() == '"' || text.front() == '\'') return QuotesLength(text);
  if (text.starts_with("==") || text.starts_with("..")) return 2;
  return std::max<size_t>(BracketsLength(text), 1);
}

}  // namespace

std::vector<std::string_view> LuaTokens(std::string_view source) {
  std::vector<std::string_view> tokens;
  if (source.starts_with("#!")) source.remove_prefix(LineLength(source));
  while (!source.empty()) {
    const bool is_comment = source.starts_with("--");
    const bool is_space = absl::ascii_isspace(static_cast<unsigned char>(source.front()));
    const size_t length = is_comment ? CommentLength(source) : TokenLength(source);
    if (!is_comment && !is_space) tokens.push_back(source.substr(0, length));
    source.remove_prefix(length);
  }
  return tokens;
}

bool IsLuaWord(std::string_view token) { return !token.empty() && IsOfWord(token.front()); }

}  // namespace kindred
