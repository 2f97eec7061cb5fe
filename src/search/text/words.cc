#include "text/words.h"

#include <utf8proc.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/ascii.h"

namespace kindred::search {

namespace {

// Lucene's list, which Redis uses.
constexpr std::string_view kStopWords[] = {
    "a",   "an",    "and",  "are",   "as",    "at",   "be",   "but", "by",  "for",  "if",
    "in",  "into",  "is",   "it",    "no",    "not",  "of",   "on",  "or",  "such", "that",
    "the", "their", "then", "there", "these", "they", "this", "to",  "was", "will", "with"};

void AppendCharacter(int32_t code, std::string* out) {
  uint8_t bytes[4];
  out->append(reinterpret_cast<const char*>(bytes), utf8proc_encode_char(code, bytes));
}

template <auto kMapAscii>
std::string MapCharacters(std::string_view text, void (*append)(int32_t, std::string*)) {
  std::string mapped;
  mapped.reserve(text.size());
  while (!text.empty()) {
    int32_t code = 0;
    const auto* const bytes = reinterpret_cast<const uint8_t*>(text.data());
    const ptrdiff_t length = *bytes < 0x80 ? 1 : utf8proc_iterate(bytes, std::ssize(text), &code);
    if (length > 1) {
      append(code, &mapped);
    } else {
      mapped += kMapAscii(*bytes);
    }
    text.remove_prefix(std::max<ptrdiff_t>(length, 1));
  }
  return mapped;
}

// Takes nothing from an empty text.
std::string_view TakeCharacter(std::string_view& text) {
  size_t length = text.empty() ? 0 : 1;
  while (length < text.size() && (text[length] & 0xC0) == 0x80) ++length;
  return std::exchange(text, text.substr(length)).substr(0, length);
}

}  // namespace

std::string FoldCase(std::string_view text) {
  return MapCharacters<absl::ascii_tolower>(text, [](int32_t code, std::string* out) {
    int32_t folded[8];
    const ptrdiff_t count =
        utf8proc_decompose_char(code, folded, std::ssize(folded), UTF8PROC_CASEFOLD, nullptr);
    for (ptrdiff_t i = 0; i < std::min(count, std::ssize(folded)); ++i)
      AppendCharacter(folded[i], out);
  });
}

std::string LowerCase(std::string_view text) {
  return MapCharacters<absl::ascii_tolower>(
      text, [](int32_t code, std::string* out) { AppendCharacter(utf8proc_tolower(code), out); });
}

std::string FullLowerCase(std::string_view text) {
  return MapCharacters<absl::ascii_tolower>(text, [](int32_t code, std::string* out) {
    constexpr int32_t kCapitalIWithDot = 0x130, kDotAbove = 0x307;
    AppendCharacter(utf8proc_tolower(code), out);
    if (code == kCapitalIWithDot) AppendCharacter(kDotAbove, out);
  });
}

std::string UpperCase(std::string_view text) {
  return MapCharacters<absl::ascii_toupper>(
      text, [](int32_t code, std::string* out) { AppendCharacter(utf8proc_toupper(code), out); });
}

bool IsWordByte(char byte) {
  return absl::ascii_isalnum(byte) || byte == '_' || !absl::ascii_isascii(byte);
}

bool StartsWithEscape(std::string_view text) {
  return text.size() >= 2 && text[0] == '\\' &&
         (absl::ascii_ispunct(text[1]) || absl::ascii_isspace(text[1]));
}

std::string Unescape(std::string_view text) {
  std::string plain;
  for (size_t i = 0; i < text.size(); ++i) {
    if (StartsWithEscape(text.substr(i))) ++i;
    plain += text[i];
  }
  return plain;
}

size_t WordLength(std::string_view text) {
  size_t length = 0;
  for (; length < text.size(); ++length) {
    if (IsWordByte(text[length])) continue;
    if (!StartsWithEscape(text.substr(length))) break;
    ++length;
  }
  return length;
}

void ForEachWord(std::string_view text, absl::FunctionRef<void(const std::string&)> visit) {
  while (!text.empty()) {
    const size_t length = WordLength(text);
    if (length > 0) visit(FoldCase(Unescape(text.substr(0, length))));
    text.remove_prefix(std::max<size_t>(length, 1));
  }
}

bool IsWithinEdits(std::string_view a, std::string_view b, size_t edits) {
  while (!a.empty() || !b.empty()) {
    const std::string_view whole_a = a, whole_b = b;
    if (TakeCharacter(a) == TakeCharacter(b)) continue;
    return edits > 0 && (IsWithinEdits(a, b, edits - 1) || IsWithinEdits(whole_a, b, edits - 1) ||
                         IsWithinEdits(a, whole_b, edits - 1));
  }
  return true;
}

bool MatchesWildcards(std::string_view pattern, std::string_view word) {
  std::string_view behind_star, untaken;  // by the last star
  while (!pattern.empty() || !word.empty()) {
    const size_t length = pattern.starts_with('\\') ? 2 : 1;
    if (pattern.starts_with('*')) {
      pattern = behind_star = pattern.substr(1);
      if (pattern.empty()) return true;
      untaken = word;
    } else if (pattern.starts_with('?') && !word.empty()) {
      pattern.remove_prefix(1);
      TakeCharacter(word);
    } else if (pattern.size() >= length && word.starts_with(pattern[length - 1])) {
      pattern.remove_prefix(length);
      word.remove_prefix(1);
    } else {
      if (TakeCharacter(untaken).empty()) return false;
      pattern = behind_star;
      word = untaken;
    }
  }
  return true;
}

bool IsDefaultStopWord(std::string_view word) {
  return std::ranges::binary_search(kStopWords, word);
}

}  // namespace kindred::search
